/**
 * The page: it opens the link in the address bar, and shows the run or the reason why it cannot.
 *
 * @module
 */

import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { openLink, type Session } from "../play/link.ts";
import { Header } from "./header.tsx";
import { Workbench } from "./workbench.tsx";

type State =
  | { readonly kind: "loading" }
  | { readonly kind: "open"; readonly session: Session }
  | { readonly kind: "failed"; readonly reason: string };

/** The root of all views. */
export function App(): VNode {
  const [hasMotion, setMotion] = useState(!matchMedia("(prefers-reduced-motion: reduce)").matches);
  const state = useLink();
  return (
    <>
      <Header
        session={state.kind === "open" ? state.session : null}
        hasMotion={hasMotion}
        onMotion={setMotion}
      />
      {state.kind === "open" && (
        <Workbench key={state} session={state.session} hasMotion={hasMotion} />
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
          <a class="button primary" href="#">Open the sandbox</a>
        </main>
      )}
    </>
  );
}

function useLink(): State {
  const [state, setState] = useState<State>({ kind: "loading" });
  useLayoutEffect(() => {
    const open = async () => {
      const { hash } = location;
      setState({ kind: "loading" });
      const opened = await openLink(hash).then<State, State>(
        (session) => ({ kind: "open", session }),
        (error: Error) => ({ kind: "failed", reason: error.message }),
      );
      if (location.hash === hash) setState(opened);
    };
    open();
    addEventListener("hashchange", open);
    return () => removeEventListener("hashchange", open);
  }, []);
  return state;
}
