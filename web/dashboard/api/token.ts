// The access token that the dashboard sends. It is kept in `sessionStorage`, until the tab is closed.

const TOKEN_STORAGE_KEY = "raftkv-token";

/** The token that the user has entered, or null. */
export const token: string | null = sessionStorage.getItem(TOKEN_STORAGE_KEY);

/**
 * Stores a new token, or with null signs out. It reloads the page, so that no data read with the old
 * token stays visible.
 */
export function switchToken(next: string | null): void {
  if (next === null) sessionStorage.removeItem(TOKEN_STORAGE_KEY);
  else sessionStorage.setItem(TOKEN_STORAGE_KEY, next);
  location.reload();
}
