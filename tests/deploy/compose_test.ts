// `docker compose up --build`, whose steps are taken from its files and followed without Docker.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { parse } from "yaml";
import { callLargePackage } from "../support/harness/large_package.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { readServices } from "./compose_file.ts";
import { buildImage } from "./image.ts";
import { NETWORK_NAMESPACES, runScenario, shell } from "./namespaces.ts";
import type { Stage } from "./scenario.ts";
import { needs } from "../support/needs.ts";

/** The files, by the names of their projects. */
const FILES = { "raftkv": "compose.yaml", "raftkv-closed": "deploy/compose.yaml" };

/** Returns the file of a project for docker-compose 1.29. */
const oldFileOf = (project: string) => `deploy/compose-1.29/${project}/compose.yaml`;

Deno.test("the Dockerfile passes the dockerfile-utils linter", () => {
  const validate = "({ validate }, text) => validate(text)";
  assertEquals(callLargePackage("dockerfile-utils@0.16.3", validate, read("Dockerfile")), []);
});

Deno.test("no two Compose services build an image with the same name", () => {
  for (const file of Object.values(FILES)) {
    const services = Object.entries(readServices(file));
    const names = services.map(([name, { image = `raftkv-${name}` }]) => image);
    assertEquals(new Set(names).size, services.length, names.join(", "));
  }
});

Deno.test("the Docker image uses the same Deno version as CI", () => {
  const [, image] = /^FROM denoland\/deno:distroless-(\S+)/m.exec(read("Dockerfile")) ?? [];
  const [, tests] = /\bdeno@(\S+)/.exec(read(".ci/run")) ?? [];
  assertEquals(image, tests);
  assert(tests !== undefined);
});

Deno.test(
  "[system] docker-compose accepts both Compose files, which set RAFTKV_HEAL=on and a memory share for each node",
  needs("docker-compose"),
  async () => {
    for (const file of Object.values(FILES)) {
      // A warning would spoil the JSON.
      const { services } = JSON.parse(
        await shell(`docker-compose -f ${file} config --format json`, CHECKOUT),
      );
      for (const name of ["n1", "n2", "n3"]) {
        assertEquals(services[name].environment, readServices(file)[name]!.environment);
        assertEquals(services[name].environment.RAFTKV_HEAL, "on");
        assertEquals(services[name].environment.RAFTKV_MEMORY_SHARE, "1/3");
      }
    }
  },
);

Deno.test(
  "[system] Compose passes the settings of a bucket and a restore from .env only if they are set",
  needs("docker-compose", "docker-compose1.29"),
  async () => {
    using directory = new TemporaryDirectory();
    const page = read("docs/backup.md");
    const names = Array.from(page.matchAll(/^(RAFTKV_\w+)=/gm), ([, name]) => name);
    assert(names.includes("RAFTKV_RESTORE") && names.includes("RAFTKV_BACKUP_KEY"));
    const programs = { [oldFileOf("raftkv-closed")]: "docker-compose1.29" };
    for (const file of [...Object.values(FILES), ...Object.keys(programs)]) {
      cpSync(CHECKOUT + file, `${directory.path}/${file}`);
      directory.write(`${dirname(file)}/.env`, names.map((name) => `${name}=given\n`).join(""));
      const config = await shell(
        `${programs[file] ?? "docker-compose"} -f ${file} config`,
        directory.path,
      );
      const { environment } = parse(config).services.n2;
      assertEquals(names.filter((name) => environment[name!] !== "given"), [], file);
      assertEquals(environment.RAFTKV_BACKUP_SESSION_TOKEN, null, file);
    }
  },
);

Deno.test(
  "[system] Compose volume names do not depend on the name of the checkout directory",
  needs("docker-compose"),
  async () => {
    using directory = new TemporaryDirectory();
    for (const file of Object.values(FILES)) {
      cpSync(CHECKOUT + file, `${directory.path}/${file}`);
    }
    const volumes = {
      "docker-compose": "raftkv_n1",
      "docker-compose -f compose.yaml": "raftkv_n1",
      "docker-compose -p mine": "mine_n1",
      "cd deploy && docker-compose": "raftkv-closed_n1",
      "docker-compose -f deploy/compose.yaml": "raftkv-closed_n1",
      "cd deploy && docker-compose -f ../compose.yaml": "raftkv_n1",
      "docker-compose --env-file /dev/null": "raftkv_n1",
      "docker-compose -f deploy/compose.yaml --project-directory .": "raftkv-closed_n1",
      "COMPOSE_PROJECT_NAME=mine docker-compose": "mine_n1",
      "COMPOSE_FILE=deploy/compose.yaml docker-compose": "raftkv-closed_n1",
      "COMPOSE_FILE=deploy/compose.yaml docker-compose -p mine": "mine_n1",
    };
    for (const [command, name] of Object.entries(volumes)) {
      const config = JSON.parse(await shell(`${command} config --format json`, directory.path));
      assertEquals(config.volumes.n1.name, name, command);
    }
  },
);

Deno.test(
  "[system] docker-compose down targets only the project of the selected Compose file",
  needs("docker-compose"),
  async () => {
    for (const [project, file] of Object.entries(FILES)) {
      const commands = [
        `cd ${dirname(file)} && docker-compose`,
        `docker-compose -f ${file}`,
        `COMPOSE_FILE=${file} docker-compose`,
        `cd deploy && COMPOSE_FILE=../${file} docker-compose`,
        `COMPOSE_FILE=${oldFileOf(project)} docker-compose`,
      ];
      for (const command of commands) {
        assertEquals(await projectsRemovedBy(command), [project], command);
      }
    }
  },
);

Deno.test(
  "[system] docker-compose 1.29 accepts both files",
  needs("docker-compose1.29"),
  async () => {
    for (const file of Object.keys(FILES).map(oldFileOf)) {
      const config = await shell(`COMPOSE_FILE=${file} docker-compose1.29 config`, CHECKOUT);
      assertStringIncludes(config, `context: ${Deno.realPathSync(CHECKOUT)}\n`);
    }
  },
);

Deno.test("the Compose files for docker-compose 1.29 differ from the main ones only in header and build context path", () => {
  const bodyOf = (file: string) => read(file).split("\nx-node:")[1]!;
  for (const [project, file] of Object.entries(FILES)) {
    const expected = bodyOf(file).replaceAll(/build: \.+/g, "build: ../../..");
    assertEquals(bodyOf(oldFileOf(project)), expected);
  }
});

Deno.test(
  "[system] the three-node clusters of both Compose files run from the Dockerfile's image, emulated without Docker",
  needs(NETWORK_NAMESPACES),
  async (t) => {
    using directory = new TemporaryDirectory();
    // Other users must be able to enter it.
    Deno.chmodSync(directory.path, 0o755);
    const image = await buildImage(directory.path);
    const stageOf = (file: string): Stage => {
      const volumes = Deno.makeTempDirSync({ dir: directory.path });
      return { image, services: readServices(file), volumes };
    };
    await t.step(
      "the nodes of compose.yaml serve, stop, stay healthy without a majority, restart, and restore",
      async () => {
        await runScenario(new URL("./scenario.ts", import.meta.url), stageOf("compose.yaml"));
      },
    );
    await t.step(
      "the nodes of deploy/compose.yaml start secured, are healthy with TLS, and keep their secrets",
      async () => {
        const scenario = new URL("./closed_scenario.ts", import.meta.url);
        await runScenario(scenario, stageOf("deploy/compose.yaml"));
      },
    );
  },
);

/** Runs `down --volumes` against a mock engine, and returns the projects that Compose looks for. */
async function projectsRemovedBy(compose: string): Promise<string[]> {
  const projects = new Set<string>();
  await using engine = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { pathname, searchParams } = new URL(request.url);
    const [, project] = /compose\.project=([^"]+)/.exec(searchParams.get("filters") ?? "") ?? [];
    if (project !== undefined) projects.add(project);
    return Response.json(/\/(json|networks)$/.test(pathname) ? [] : { ApiVersion: "1.47" });
  });
  const host = `tcp://127.0.0.1:${engine.addr.port}`;
  const mockOnly = `unset DOCKER_CONTEXT; export DOCKER_HOST=${host}`;
  await shell(`${mockOnly}; ${compose} down --volumes --dry-run`, CHECKOUT);
  return [...projects];
}
