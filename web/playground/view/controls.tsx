// The buttons with which the user acts on the cluster.

import type { VNode } from "preact";
import type { Player } from "../play/player.ts";
import { leaderOf } from "../record/frame.ts";
import { NODES_MAX } from "../run/actions.ts";
import type { Action } from "../run/scenario.ts";

/** The label of a button, and its action if that is possible now. */
export type LabeledAction = readonly [label: string, action: Action | false | undefined];

/**
 * A button that performs an action. Without an action it is `aria-disabled`, so it keeps the focus.
 * It is not shown where the user cannot act at all.
 */
export function ActionButton({ player, action, label, isPrimary }: {
  readonly player: Player;
  readonly action: LabeledAction[1];
  readonly label: string;
  readonly isPrimary?: boolean;
}): VNode | null {
  if (!player.canAct) return null;
  return (
    <button
      type="button"
      class={isPrimary ? "primary" : ""}
      aria-disabled={!action}
      onClick={() => action && player.act(action)}
    >
      {label}
    </button>
  );
}

/**
 * A group of buttons that each perform `action` with one of `choices` appended, as in `disk n1 hung`.
 */
export function ActionChoiceButtons(
  { player, label, action, choices, names = {}, value, unit = "" }: {
    readonly player: Player;
    readonly label: string;
    readonly action: Action;
    readonly choices: readonly (string | number)[];
    /** The text of those buttons that do not show their choice itself. */
    readonly names?: Readonly<Record<string, string>>;
    readonly value: string | number;
    readonly unit?: string;
  },
): VNode {
  return (
    <div class="choice">
      <span>{label}</span>
      {choices.map((choice) => (
        <button
          key={choice}
          type="button"
          aria-label={`${label}: ${names[choice] ?? choice}${unit}`}
          aria-pressed={choice === value}
          onClick={() => choice !== value && player.act(`${action} ${choice}`)}
        >
          {names[choice] ?? choice}
          {unit}
        </button>
      ))}
    </div>
  );
}

/**
 * The buttons below the diagram, such as "Kill the leader", which choose their target node
 * themselves.
 */
export function QuickActions({ player }: { readonly player: Player }): VNode {
  const { nodes, links } = player.frame;
  const leader = leaderOf(player.frame);
  const target = leader ?? nodes.find(({ role }) => role !== "down" && role !== "outside");
  const down = nodes.find(({ role }) => role === "down");
  const ids = [...new Set([target ?? nodes[0]!, ...nodes])].map(({ id }) => id);
  const half = Math.floor(ids.length / 2);
  const split = half > 0 && `partition ${ids.slice(0, half)} ${ids.slice(half)}`;
  const actions: readonly LabeledAction[] = [
    ["Write", target && `write ${target.id}`],
    ["Kill the leader", leader && `kill ${leader.id}`],
    [down ? `Restart ${down.id}` : "Restart", down && `restart ${down.id}`],
    links.length > 0 ? ["Heal the network", "heal"] : ["Split the network", split],
    ["Add a node", nodes.length < NODES_MAX && leader && `add ${leader.id}`],
  ];
  return (
    <div class="buttons">
      {actions.map(([label, action], at) => (
        <ActionButton key={at} player={player} label={label} action={action} isPrimary={at === 0} />
      ))}
    </div>
  );
}
