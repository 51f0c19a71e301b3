// The frame around all pages, and the polling that keeps them live.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { NodeAnswer } from "@raftkv/core/api";
import { AccessPage } from "./access/access_page.tsx";
import { type Commit, hasCode, readStale, send } from "./api/store.ts";
import { signIn, signOut, token } from "./api/token.ts";
import { ChangesPage } from "./changes/changes_page.tsx";
import { type Cluster, clusterFromPoll } from "./cluster/cluster.ts";
import { ClusterPage } from "./cluster/cluster_page.tsx";
import { ClusterHealthBanner } from "./cluster/summary.tsx";
import { KeysPage } from "./keys/keys_page.tsx";
import { hasUnsavedText } from "./keys/unsaved.ts";
import { LeasesPage } from "./leases/leases_page.tsx";
import { QueuesPage } from "./queues/queues_page.tsx";
import { hrefOf, PAGE_TITLES, parseRoute, type Route } from "./route.ts";
import { type LastCommit, type Session, SessionContext } from "./session.ts";
import { useQuery } from "./ui/use_query.ts";
import { Card } from "./ui/card.tsx";
import { Form } from "./ui/form.tsx";

const POLL_MS = 1_000;
/** How often the sign-in form checks whether the cluster still requires a token. */
const SIGN_IN_POLL_MS = 3_000;

/** Shows the dashboard. It starts anew at each sign-in, without what another token has read. */
export function App(): JSX.Element {
  const [signIns, setSignIns] = useState(0);
  const onSignIn = (next: string) => {
    signIn(next);
    setSignIns(signIns + 1);
  };
  useLayoutEffect(() => addEventListener("click", dropSecondClick, true), []);
  return <Dashboard key={signIns} onSignIn={onSignIn} />;
}

/** Makes a double click press one button, although its first click has put another under the pointer. */
function dropSecondClick(event: MouseEvent): void {
  if (event.detail < 2 || !(event.target as Element).closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}

function Dashboard({ onSignIn }: { readonly onSignIn: (token: string) => void }): JSX.Element {
  const [isLive, setLive] = useState(true);
  const [tick, setTick] = useState(0);
  const advance = () => setTick((last) => last + 1);
  const { route, refreshCount, showAfresh } = useRoute(advance);
  const [strayFailure, onStrayFailure] = useState("");
  const [lastCommit, setLastCommit] = useState<LastCommit | null>(null);
  const { node, refusal } = useQuery(loadNode, { version: tick }).value ?? {};
  const cluster = useQuery(loadCluster, { version: refusal ? null : tick });
  usePolling(advance, refusal ? SIGN_IN_POLL_MS : isLive ? POLL_MS : null);
  const { page } = route;
  const isOperating = page === "cluster" && route.view !== "explained";
  const nodeId = cluster.value?.nodeId;
  useEffect(() => {
    document.title = [PAGE_TITLES[page], nodeId ?? [], "RaftKV"].flat().join(" · ");
  }, [page, nodeId]);

  const onChanged = (commit?: Commit) => {
    const members = cluster.value?.members.map(({ id }) => id) ?? [];
    if (commit !== undefined) setLastCommit({ ...commit, members });
    advance();
  };
  const session = { route, tick, lastCommit, refreshCount, onChanged, showAfresh, onStrayFailure };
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
        <SignedInUser name={node?.tokenName} />
      </header>
      <main class="stack" data-page={page}>
        {refusal && <SignIn refusal={refusal.message} onSignIn={onSignIn} />}
        {!refusal && !node && <ClusterHealthBanner cluster={cluster} isLive={isLive} isBrief />}
        {node && (
          <SessionContext.Provider value={{ ...session, node }}>
            <ClusterHealthBanner cluster={cluster} isLive={isLive} isBrief={!isOperating} />
            {page === "cluster" && cluster.value && <ClusterPage cluster={cluster.value} />}
            {page === "keys" && <KeysPage />}
            {page === "changes" && <ChangesPage />}
            {page === "queues" && <QueuesPage />}
            {page === "leases" && <LeasesPage />}
            {page === "access" && <AccessPage />}
          </SessionContext.Provider>
        )}
        {strayFailure && (
          <p id="stray-failure" class="notice bad" role="alert">
            {strayFailure} <button type="button" onClick={() => onStrayFailure("")}>Dismiss</button>
          </p>
        )}
      </main>
    </>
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
      {token !== null && <button type="button" onClick={signOut}>Sign out</button>}
    </div>
  );
}

function permittedPages(node: NodeAnswer | undefined): [name: string, title: string][] {
  const mayManage = node?.permissions.rights.includes("tokens");
  return Object.entries(PAGE_TITLES).filter(([name]) => name !== "access" || mayManage);
}

/** A refusal is a result, so that it lasts while the node is down afterwards. */
async function loadNode(): Promise<{ readonly node?: NodeAnswer; readonly refusal?: Error }> {
  try {
    return { node: await send("node", {}) };
  } catch (error) {
    if (!hasCode(error, "unauthenticated")) throw error;
    return { refusal: error as Error };
  }
}

async function loadCluster(previous?: Cluster): Promise<Cluster> {
  const [status, members] = await Promise.all([
    send("status", { timeout: 700 }),
    // A node that has lost its state refuses reads, and still has a status.
    readStale("members", { timeout: 700 }).catch(() => null),
  ]);
  return clusterFromPoll({ status, members, atMs: performance.now() }, previous);
}

/** Returns the route in the URL, a function that changes it, and the number of its calls. */
function useRoute(onRefresh: () => void): Pick<Session, "route" | "refreshCount" | "showAfresh"> {
  const [fragment, setFragment] = useState(location.hash);
  const [refreshCount, setRefreshCount] = useState(0);
  useLayoutEffect(() => {
    const update = () => setFragment(location.hash);
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  function showAfresh(route: Route): void {
    location.hash = hrefOf(route);
    // `hashchange` comes later, so the old view would reload first.
    setFragment(location.hash);
    setRefreshCount((last) => last + 1);
    onRefresh();
  }
  return { route: parseRoute(fragment), refreshCount, showAfresh };
}

/** Calls `poll` at an interval while the tab is visible; never if the interval is null. */
function usePolling(poll: () => void, intervalMs: number | null): void {
  useLayoutEffect(() => {
    if (intervalMs === null) return;
    const timer = setInterval(() => document.hidden || poll(), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
}

/** The sign-in form. `refusal` is the error message with which the node rejected the current token. */
function SignIn({ refusal, onSignIn }: {
  readonly refusal: string;
  readonly onSignIn: (token: string) => void;
}): JSX.Element {
  useLayoutEffect(() => document.querySelector<HTMLElement>("#sign-in input")?.focus(), []);
  return (
    <Card id="sign-in" title="This cluster requires a token">
      {token !== null && <p class="notice bad" role="alert">{refusal}</p>}
      {hasUnsavedText() && <p>Your unsaved draft is kept. Sign in to go on with it.</p>}
      <Form class="stack" onSubmit={({ token = "" }) => onSignIn(token.trim())}>
        <label>
          Token <input name="token" type="password" pattern="\s*[!-~]+\s*" required />
        </label>
        <p class="quiet">This tab keeps the token until you close the tab or sign out.</p>
        <button type="submit" class="primary">Sign in</button>
      </Form>
    </Card>
  );
}
