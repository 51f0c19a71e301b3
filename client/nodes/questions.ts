// The requests that a client sends to a node on its own behalf.

import type { AttemptResult, SendRequest } from "../connection/attempt.ts";
import { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import type { OperationRequest } from "../wire/operation.ts";

/** The time limit of a question. It covers an election, and a status while a member is down. */
const QUESTION_MS_MAX = 3_000;

const QUESTIONS = {
  health: { op: "health", fields: {} },
  status: { op: "status", fields: {} },
  members: { op: "members", fields: { consistency: "stale" } },
  quorum: { op: "members", fields: {} },
} as const satisfies Record<string, OperationRequest>;

/** The options of {@linkcode Questions}. */
export interface QuestionsContext {
  readonly send: SendRequest;
  readonly timers: Timers;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Called with the result of each question for a node's health. */
  readonly onHealth: (endpoint: string, result: AttemptResult) => void;
}

/** Sends one question of a kind to each endpoint at a time. */
export class Questions {
  readonly #context: QuestionsContext;
  readonly #underWay = new Map<string, Promise<AttemptResult | null>>();

  constructor(context: QuestionsContext) {
    this.#context = context;
  }

  /** Asks a question, or joins the one under way. Resolves to null if the client is closed. */
  ask(endpoint: string, question: keyof typeof QUESTIONS): Promise<AttemptResult | null> {
    const asking = this.underWay(endpoint, question) ??
      this.#send(endpoint, QUESTIONS[question]).then((result) => {
        this.#underWay.delete(`${question} ${endpoint}`);
        if (result !== null && question === "health") this.#context.onHealth(endpoint, result);
        return result;
      });
    this.#underWay.set(`${question} ${endpoint}`, asking);
    return asking;
  }

  /** Returns the result of a question that has been asked and has not ended. */
  underWay(
    endpoint: string,
    question: keyof typeof QUESTIONS,
  ): Promise<AttemptResult | null> | undefined {
    return this.#underWay.get(`${question} ${endpoint}`);
  }

  /** Resolves when no question is under way. */
  async settled(): Promise<void> {
    await Promise.all(this.#underWay.values());
  }

  async #send(endpoint: string, operation: OperationRequest): Promise<AttemptResult | null> {
    const { send, timers, closed } = this.#context;
    if (closed.aborted) return null;
    const scope = new RequestScope(timers, QUESTION_MS_MAX, [closed]);
    try {
      return await send(endpoint, { operation, request: "read", scope, limitMs: QUESTION_MS_MAX });
    } catch {
      // The client was closed.
      return null;
    } finally {
      scope.dispose();
    }
  }
}
