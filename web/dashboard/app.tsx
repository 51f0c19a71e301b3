// The frame around all pages, and the polling that keeps them live.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { NodeAnswer } from "@raftkv/core/api";
import { AccessPage } from "./access/access_page.tsx";
import { type Commit, hasCode, readStale, send } from "./api/store.ts";
import { switchToken, token } from "./api/token.ts";
import { ChangesPage } from "./changes/changes_page.tsx";
import { type Cluster, clusterFromPoll } from "./cluster/cluster.ts";
import { ClusterPage } from "./cluster/cluster_page.tsx";
import { ClusterHealthBanner } from "./cluster/summary.tsx";
import { KeysPage } from "./keys/keys_page.tsx";
import { LeasesPage } from "./leases/leases_page.tsx";
import { QueuesPage } from "./queues/queues_page.tsx";
import { PAGE_TITLES, parseRoute, type Route } from "./route.ts";
import { type LastCommit, SessionContext } from "./session.ts";
import { useQuery } from "./ui/use_query.ts";
import { Card } from "./ui/card.tsx";
import { Form } from "./ui/form.tsx";

const POLL_MS = 1_000;

/** Shows the dashboard. */
export function App(): JSX.Element {
  const route = useRoute();
  const [isLive, setLive] = useState(true);
  const [tick, advance] = usePollCounter(isLive);
  const [lastCommit, setLastCommit] = useState<LastCommit | null>(null);
  const { value: node, error } = useQuery(() => send("node", {}), { version: tick });
  const cluster = useQuery(loadCluster, { version: tick });
  const { page } = route;
  const isOperating = page === "cluster" && route.view !== "explained";
  const nodeId = cluster.value?.nodeId;
  const refusal = hasCode(error, "unauthenticated") ? error : undefined;
  if (refusal && isLive) setLive(false);
  useEffect(() => {
    document.title = [PAGE_TITLES[page], nodeId ?? [], "RaftKV"].flat().join(" · ");
  }, [page, nodeId]);

  const onChanged = (commit?: Commit) => {
    const members = cluster.value?.members.map(({ id }) => id) ?? [];
    if (commit !== undefined) setLastCommit({ ...commit, members });
    advance();
  };
  return (
    <>
      <header>
        <h1>
          <img src="ui/icon.svg" alt="" />RaftKV <small>{nodeId}</small>
        </h1>
        <nav hidden={refusal !== undefined}>
          {permittedPages(node).map(([name, title]) => (
            <a key={name} href={`#${name}`} aria-current={name === page && "page"}>{title}</a>
          ))}
        </nav>
        <div class="row">
          <a href="playground">Playground</a>
          <a href="reference">API</a>
          <label class="inline" hidden={refusal !== undefined}>
            <input type="checkbox" checked={isLive} onChange={() => setLive(!isLive)} />Live
          </label>
        </div>
        <SignedInUser name={refusal ? undefined : node?.tokenName} />
      </header>
      <main class="stack" data-page={page}>
        {!("toHex" in Uint8Array.prototype) && <OldBrowserNotice />}
        {refusal && <SignIn refusal={refusal.message} />}
        {!refusal && !node && <ClusterHealthBanner cluster={cluster} isLive={isLive} isBrief />}
        {!refusal && node && (
          <SessionContext.Provider value={{ route, node, tick, lastCommit, onChanged }}>
            <ClusterHealthBanner cluster={cluster} isLive={isLive} isBrief={!isOperating} />
            {page === "cluster" && cluster.value && <ClusterPage cluster={cluster.value} />}
            {page === "keys" && <KeysPage />}
            {page === "changes" && <ChangesPage />}
            {page === "queues" && <QueuesPage />}
            {page === "leases" && <LeasesPage />}
            {page === "access" && <AccessPage />}
          </SessionContext.Provider>
        )}
      </main>
    </>
  );
}

function OldBrowserNotice(): JSX.Element {
  return (
    <p class="notice bad" role="alert">
      Update this browser: without <code>Uint8Array.toHex</code>, it cannot show or edit bytes.
    </p>
  );
}

/**
 * Shows who is signed in. A user with a client certificate has a name, but no token and so no Sign
 * out.
 */
function SignedInUser({ name }: { readonly name: string | undefined }): JSX.Element {
  return (
    <div id="account" class="inline">
      {name !== undefined && (
        <span class="quiet">
          Signed in as <b>{name}</b>
        </span>
      )}
      {token !== null && <button type="button" onClick={() => switchToken(null)}>Sign out</button>}
    </div>
  );
}

function permittedPages(node: NodeAnswer | undefined): [name: string, title: string][] {
  const mayManage = node?.permissions.rights.includes("tokens");
  return Object.entries(PAGE_TITLES).filter(([name]) => name !== "access" || mayManage);
}

async function loadCluster(previous?: Cluster): Promise<Cluster> {
  const [status, members] = await Promise.all([
    send("status", { timeout: 700 }),
    // A node that has lost its state refuses reads, and still has a status.
    readStale("members", { timeout: 700 }).catch(() => null),
  ]);
  return clusterFromPoll({ status, members, atMs: performance.now() }, previous);
}

function useRoute(): Route {
  const [fragment, setFragment] = useState(location.hash);
  useLayoutEffect(() => addEventListener("hashchange", () => setFragment(location.hash)), []);
  return parseRoute(fragment);
}

/**
 * Returns a counter that triggers polling, and a function that increments it at once. The counter
 * also increases every second while "Live" is checked and the tab is visible.
 */
function usePollCounter(isLive: boolean): [tick: number, advance: () => void] {
  const [tick, setTick] = useState(0);
  const advance = () => setTick((last) => last + 1);
  useLayoutEffect(() => {
    if (!isLive) return;
    const timer = setInterval(() => document.hidden || advance(), POLL_MS);
    return () => clearInterval(timer);
  }, [isLive]);
  return [tick, advance];
}

/** The sign-in form. `refusal` is the error message with which the node rejected the current token. */
function SignIn({ refusal }: { readonly refusal: string }): JSX.Element {
  useLayoutEffect(() => document.querySelector<HTMLElement>("#sign-in input")?.focus(), []);
  return (
    <Card id="sign-in" title="This cluster requires a token">
      {token !== null && <p class="notice bad" role="alert">{refusal}</p>}
      <Form class="stack" onSubmit={({ token = "" }) => switchToken(token.trim())}>
        <label>
          Token <input name="token" type="password" pattern="\s*[!-~]+\s*" required />
        </label>
        <p class="quiet">This tab keeps the token until you close the tab or sign out.</p>
        <button type="submit" class="primary">Sign in</button>
      </Form>
    </Card>
  );
}
