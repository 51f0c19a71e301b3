// One request on a new connection, without a retry that could hide a failure.

/** A request, with the authority and the token of its client. */
export interface Question {
  readonly ca?: string;
  readonly token?: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

/** All that the client learns. */
export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
}

/** Sends a request. The answer lacks the date. */
export async function ask(url: string, question: Question = {}): Promise<Answer> {
  const { ca, token, method = "GET", headers = {}, body } = question;
  using client = Deno.createHttpClient({ caCerts: ca === undefined ? [] : [ca] });
  const response = await fetch(url, {
    client,
    method,
    headers: token === undefined
      ? headers
      : { ...headers, authorization: `Bearer ${token.trim()}` },
    body: body === undefined ? null : JSON.stringify(body),
    signal: AbortSignal.timeout(60_000),
  });
  return {
    status: response.status,
    headers: Object.fromEntries([...response.headers].filter(([name]) => name !== "date")),
    text: await response.text(),
  };
}
