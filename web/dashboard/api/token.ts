// The token of the page. It stays in this tab, until the tab is closed.

const ITEM = "raftkv-token";

/** The token that the user has entered, or null. */
export const token: string | null = sessionStorage.getItem(ITEM);

/** Loads the page with another token, so that it shows nothing that the old one has read. */
export function switchToken(next: string | null): void {
  if (next === null) sessionStorage.removeItem(ITEM);
  else sessionStorage.setItem(ITEM, next);
  location.reload();
}
