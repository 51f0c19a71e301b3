// The access token that the dashboard sends. It is kept in `sessionStorage`, until the tab is closed.

const TOKEN_STORAGE_KEY = "raftkv-token";

/** The token that the user has entered, or null. */
export let token: string | null = sessionStorage.getItem(TOKEN_STORAGE_KEY);

/** Sends this token from now on. It does not reload the page, so that unsaved drafts survive. */
export function signIn(next: string): void {
  sessionStorage.setItem(TOKEN_STORAGE_KEY, token = next);
}

/** Forgets the token. It reloads the page, so that nothing read with the token stays in memory. */
export function signOut(): void {
  sessionStorage.removeItem(TOKEN_STORAGE_KEY);
  location.reload();
}
