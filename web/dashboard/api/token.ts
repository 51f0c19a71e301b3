// The access token that the dashboard sends. It is kept in `sessionStorage`, until the tab is closed.

const ITEM = "raftkv-token";

/** The token that the user has entered, or null. */
export const token: string | null = sessionStorage.getItem(ITEM);

/**
 * Stores a new token, or with null signs out. It reloads the page, so that no data read with the old
 * token stays visible.
 */
export function switchToken(next: string | null): void {
  if (next === null) sessionStorage.removeItem(ITEM);
  else sessionStorage.setItem(ITEM, next);
  location.reload();
}
