// Figures of several rounds, by column, until they are a row of the result.

import { spreadOf } from "./statistics.ts";
import type { BySystem, SystemName } from "./system.ts";
import type { Row } from "./table.ts";

/** The figures that one measurement gave. */
export class Samples {
  readonly #figures = new Map<SystemName, number[]>();

  /** Adds the figure of one round. */
  add(column: SystemName, figure: number): void {
    const figures = this.#figures.get(column);
    if (figures === undefined) this.#figures.set(column, [figure]);
    else figures.push(figure);
  }

  /** Returns them as a row, with the cores that load generators used, if any did. */
  row({ work, unit }: Pick<Row, "work" | "unit">, cores = new Samples()): Row {
    const generatorCores = cores.#each((figures) => spreadOf(figures).median);
    const rounds = this.#each((figures) => figures);
    return { work, unit, figures: this.#each(spreadOf), rounds, generatorCores };
  }

  #each<T>(summary: (figures: readonly number[]) => T): BySystem<T> {
    return Object.fromEntries([...this.#figures].map(([column, all]) => [column, summary(all)]));
  }
}

/**
 * Returns the order of a round. A system meets the unfinished work of the one before it. So in any four
 * rounds the first two, RaftKV and its baseline, have the same places and follow each other as often.
 */
export function inTurn<T>(turns: readonly T[], round: number): readonly T[] {
  const order = round % 4 < 2 ? turns : [...turns.slice(0, 2).toReversed(), ...turns.slice(2)];
  return round % 2 === 0 ? order : order.toReversed();
}
