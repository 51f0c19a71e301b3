// The leases in the order of their ids, as rows of numbers. A `Lease` object exists only while a
// caller holds it.

import type { Lease, LeaseReader } from "./lease.ts";
import { RowTable } from "../rows/row_table.ts";

const ID = 0;
const TTL_MS = 1;
const EXPIRES_MS = 2;
/** The column with the `deadlineRevision` of a lease that has one, and else with one of `KINDS`. */
const KIND = 3;
const KINDS = { implicit: -1, granted: -2, aliased: -3 } as const;

/** A map from ids to leases. */
export class LeasesById implements LeaseReader {
  #rows = new RowTable({ columns: 4 });
  /** For each lease with an alias: its id, and the high and the low 32 bits of the alias. */
  #aliases = new RowTable({ columns: 3 });

  get size(): number {
    return this.#rows.size;
  }

  /** An estimate of the memory that the map really takes. */
  get heapBytes(): number {
    return this.#rows.heapBytes + this.#aliases.heapBytes;
  }

  get(id: number): Lease | undefined {
    const rows = this.#rows;
    if (!rows.seek(id)) return undefined;
    const ttlMs = rows.cell(TTL_MS);
    const expiresMs = rows.cell(EXPIRES_MS);
    const kind = rows.cell(KIND);
    if (kind >= 0) return { id, ttlMs, expiresMs, isImplicit: true, deadlineRevision: kind };
    if (kind !== KINDS.aliased) {
      return { id, ttlMs, expiresMs, isImplicit: kind === KINDS.implicit };
    }
    this.#aliases.seek(id);
    const alias = BigInt(this.#aliases.cell(1)) << 32n | BigInt(this.#aliases.cell(2));
    return { id, ttlMs, expiresMs, isImplicit: false, alias };
  }

  ids(after: number, limit: number): number[] {
    const rows = this.#rows;
    const ids: number[] = [];
    for (let has = rows.seekFrom(after + 1); has && ids.length < limit; has = rows.next()) {
      ids.push(rows.cell(ID));
    }
    return ids;
  }

  /** Adds a lease, or replaces the one with its id. */
  set({ id, ttlMs, expiresMs, isImplicit, deadlineRevision, alias }: Lease): void {
    const rows = this.#rows;
    const kind = alias !== undefined
      ? KINDS.aliased
      : deadlineRevision ?? (isImplicit ? KINDS.implicit : KINDS.granted);
    if (rows.seek(id)) {
      if (rows.cell(KIND) === KINDS.aliased) this.#deleteAlias(id);
      rows.setCell(TTL_MS, ttlMs);
      rows.setCell(EXPIRES_MS, expiresMs);
      rows.setCell(KIND, kind);
    } else rows.insert([id, ttlMs, expiresMs, kind]);
    if (alias === undefined) return;
    this.#aliases.seek(id);
    this.#aliases.insert([id, Number(alias >> 32n), Number(BigInt.asUintN(32, alias))]);
  }

  /** Deletes a lease, if it exists. */
  delete(id: number): void {
    if (!this.#rows.seek(id)) return;
    if (this.#rows.cell(KIND) === KINDS.aliased) this.#deleteAlias(id);
    this.#rows.delete();
  }

  /** Returns a view of the present leases. Later changes do not affect it. */
  view(): LeaseReader {
    const view = new LeasesById();
    view.#rows = this.#rows.copy();
    view.#aliases = this.#aliases.copy();
    return view;
  }

  #deleteAlias(id: number): void {
    if (this.#aliases.seek(id)) this.#aliases.delete();
  }
}
