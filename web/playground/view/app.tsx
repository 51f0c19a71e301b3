// The page: it opens the link in the address bar, and shows the run or the reason why it cannot.

import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { type PlaygroundSession, simulateLinkedRun } from "../play/link.ts";
import { FIRST_LESSON_NAME } from "../scenarios/lessons.ts";
import { Header } from "./header.tsx";
import { Workbench } from "./workbench.tsx";

type SessionLoadState =
  | { readonly kind: "loading" }
  | { readonly kind: "open"; readonly session: PlaygroundSession }
  | { readonly kind: "failed"; readonly reason: string };

/** The root of all views. */
export function App(): VNode {
  const [hasMotion, setMotion] = useState(!matchMedia("(prefers-reduced-motion: reduce)").matches);
  const state = useSessionFromUrl();
  const session = state.kind === "open" ? state.session : null;
  // The session in which the user chose "Show all controls". Opening another lesson resets the
  // choice.
  const [unfolded, unfold] = useState<PlaygroundSession | null>(null);
  const showsAll = unfolded === session;
  const isPlain = session?.fields.get("lesson") === FIRST_LESSON_NAME && !showsAll &&
    !session.fields.has("do");
  return (
    <>
      <Header session={session} isPlain={isPlain} hasMotion={hasMotion} onMotion={setMotion} />
      {session && (
        <Workbench
          key={session}
          session={session}
          hasMotion={hasMotion}
          showsAll={showsAll}
          onShowAll={(isWanted) => unfold(isWanted ? session : null)}
        />
      )}
      {state.kind === "loading" && (
        <main class="message">
          <p role="status">The simulation is running…</p>
        </main>
      )}
      {state.kind === "failed" && (
        <main class="message">
          <h2>Cannot open this link</h2>
          <p role="alert">{state.reason}.</p>
          <a class="button primary" href="#nodes=5">Open the sandbox</a>
        </main>
      )}
    </>
  );
}

function useSessionFromUrl(): SessionLoadState {
  const [state, setState] = useState<SessionLoadState>({ kind: "loading" });
  useLayoutEffect(() => {
    const open = async () => {
      const { hash, href } = location;
      // An empty fragment is a link to the sandbox.
      const link = href.includes("#") ? hash : `#lesson=${FIRST_LESSON_NAME}`;
      setState({ kind: "loading" });
      const opened = await simulateLinkedRun(link).then<SessionLoadState, SessionLoadState>(
        (session) => ({ kind: "open", session }),
        (error: Error) => ({ kind: "failed", reason: error.message }),
      );
      if (location.href === href) setState(opened);
    };
    open();
    addEventListener("hashchange", open);
    return () => removeEventListener("hashchange", open);
  }, []);
  return state;
}
