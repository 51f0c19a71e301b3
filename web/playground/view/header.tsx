// The bar at the top: the menus of scenarios, the switch for motion, and the link to the run.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { linkTo, type PlaygroundSession } from "../play/link.ts";
import { BUGS } from "../scenarios/bugs.ts";
import { LESSONS } from "../scenarios/lessons.ts";
import { Dialog } from "./dialog.tsx";
import { Help } from "./help.tsx";

const MENUS = [{
  field: "nodes",
  title: "Sandbox",
  items: [3, 4, 5, 7].map((size) => ({
    name: `${size}`,
    title: `${size} nodes`,
    text: `A majority is ${Math.floor(size / 2) + 1}, so ${Math.ceil(size / 2) - 1} may fail.`,
  })),
}, {
  field: "lesson",
  title: "Lessons",
  items: [...LESSONS].map(([name, { title, summary }]) => ({ name, title, text: summary })),
}, {
  field: "bug",
  title: "Take a rule out",
  items: [...BUGS].map(([name, { title, mutant }]) => ({
    name,
    title,
    text: `Without it, ${mutant}.`,
  })),
}];

/** Whether a RaftKV node serves this page. A static copy of the page has no dashboard to link to. */
const IS_SERVED_BY_RAFTKV_NODE = location.pathname.endsWith("/playground");

/** The header of the page. */
export function Header({ session, isPlain, hasMotion, onMotion }: {
  readonly session: PlaygroundSession | null;
  /**
   * Whether to show the reduced header of the first lesson, without "Take a rule out", Help and Copy
   * link.
   */
  readonly isPlain: boolean;
  readonly hasMotion: boolean;
  readonly onMotion: (hasMotion: boolean) => void;
}): VNode {
  const [menu, setMenu] = useState<typeof MENUS[number] | null>(null);
  return (
    <header>
      <h1>
        <img src="playground/icon.svg" alt="" width="24" height="24" />RaftKV{" "}
        <span>playground</span>
      </h1>
      <nav>
        {MENUS.filter(({ field }) => !isPlain || field !== "bug").map((each) => (
          <button
            key={each.field}
            type="button"
            aria-haspopup="dialog"
            aria-current={session?.kind === each.field}
            onClick={() => setMenu(each)}
          >
            {each.title}
          </button>
        ))}
        {IS_SERVED_BY_RAFTKV_NODE && <a href="./">Dashboard</a>}
      </nav>
      <label>
        <input type="checkbox" checked={hasMotion} onChange={() => onMotion(!hasMotion)} />Motion
      </label>
      {!isPlain && <Help />}
      {!isPlain && session && <CopyLink session={session} />}
      {menu && (
        <Dialog title={menu.title} onClose={() => setMenu(null)}>
          <ul class="menu">
            {menu.items.map(({ name, title, text }) => (
              <li key={name}>
                <a href={`#${menu.field}=${name}`} onClick={() => setMenu(null)}>{title}</a>
                <p>{text}</p>
              </li>
            ))}
          </ul>
        </Dialog>
      )}
    </header>
  );
}

function CopyLink({ session }: { readonly session: PlaygroundSession }): VNode {
  const [outcome, setOutcome] = useState<string | null>(null);
  const copy = async () => {
    history.replaceState(null, "", linkTo(session));
    try {
      await navigator.clipboard.writeText(location.href);
      setOutcome("Copied");
    } catch {
      // A page without TLS has no clipboard.
      setOutcome("See the address bar");
    }
    setTimeout(() => setOutcome(null), 2_000);
  };
  return <button type="button" aria-live="polite" onClick={copy}>{outcome ?? "Copy link"}</button>;
}
