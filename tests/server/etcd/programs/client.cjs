// Uses the npm package etcd3, from the working directory. Its arguments are the endpoints.

const process = require("node:process");
const { once } = require("node:events");
const { Etcd3 } = require(`${process.cwd()}/node_modules/etcd3`);

async function main() {
  const client = new Etcd3({ hosts: process.argv.slice(2) });
  const app = client.namespace("app/");
  const watcher = await app.watch().key("session").withPreviousKV().create();
  const lease = app.lease(600);
  await lease.put("session").value("up");
  await app.put("host").value("pg");
  const { succeeded } = await app.if("host", "Value", "==", "pg")
    .then(app.put("port").value(5432)).commit();
  console.log(succeeded, JSON.stringify(await app.getAll().strings()));
  const [[, previous]] = await Promise.all([once(watcher, "delete"), lease.revoke()]);
  console.log(`${previous.value}`);
  await watcher.cancel();

  const add = () =>
    app.stm({ retries: 100 }).transact(async (tx) =>
      tx.put("count").value(Number(await tx.get("count")) + 1)
    );
  await Promise.all([add(), add(), add()]);
  console.log(await app.lock("job").ttl(600).do(() => app.get("count").string()));

  const election = client.election("primary", 600);
  const campaign = election.campaign("ada");
  await campaign.wait();
  console.log(await election.leader());
  await campaign.resign();
  client.close();
}

main();
