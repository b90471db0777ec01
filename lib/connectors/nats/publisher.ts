/**
 * Publishes to JetStream, with one timer for a batch. The library's JetStream client makes a timer, several
 * promises and an Error with its stack for each message, also if it succeeds.
 *
 * For example, three messages get the reply subjects `_INBOX.x.1` to `_INBOX.x.3`. The stream answers the first
 * with `{"stream":"orders","seq":7}`, and the second with `{"error":…}`. The login may not publish the third, which
 * the server reports only to the connection, with its subject. The outcomes are 7 and two errors.
 */
import {
  type ApiError,
  JetStreamApiCodes,
  JetStreamApiError,
  type PubAck,
} from "@nats-io/jetstream";
import {
  createInbox,
  errors,
  type Msg,
  type MsgHdrs,
  type NatsConnection,
  type Subscription,
} from "@nats-io/transport-node";
import { PassingMap } from "../../base/passing_map.ts";
import { inTime } from "../../base/pause.ts";
import { natsRequestMs } from "./limits.ts";

export interface Outgoing {
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly headers?: MsgHdrs;
}

/** The number of a stored message in its stream, or the reason why it may not be stored. */
export type Outcome = number | Error;

interface Unanswered {
  readonly token: number;
  readonly subject: string;
  readonly settle: (token: number, outcome: Outcome) => void;
}

/** The status of a request that has reached no subscriber. */
export const noResponders = 503;
export const noStreamAnswers =
  "no stream answers: JetStream is off or has no leader, or no stream has the subject";
export const foreignAnswer =
  "another program answers in place of JetStream: stop its replies on these subjects";

/** It ends with its connection. */
export class Publisher {
  readonly #core: NatsConnection;
  readonly #inbox: string = `${createInbox()}.`;
  /** By the last token of their reply subjects. No token is used twice, so a late answer finds nothing. */
  readonly #unanswered: PassingMap<number, Unanswered> = new PassingMap();
  #nextToken = 1;
  #answers: Subscription | undefined;

  constructor(core: NatsConnection) {
    this.#core = core;
  }

  /** Sends one or more messages in their order, and returns the outcome of each. */
  async publish(messages: readonly Outgoing[]): Promise<readonly Outcome[]> {
    this.#listen();
    const first = this.#nextToken;
    const outcomes = new Array<Outcome>(messages.length);
    const answered = Promise.withResolvers<true>();
    let open = messages.length;
    const settle = (token: number, outcome: Outcome): void => {
      outcomes[token - first] = outcome;
      if (--open === 0) answered.resolve(true);
    };
    for (const { subject, payload, headers } of messages) {
      const token = this.#nextToken++;
      const reply = this.#inbox + token;
      const options = headers ? { reply, headers } : { reply };
      this.#unanswered.set(token, { token, subject, settle });
      try {
        this.#core.publish(subject, payload, options);
      } catch (error) {
        this.#settle(token, error as Error);
      }
    }
    if (await inTime(natsRequestMs, answered.promise)) return outcomes;
    const late = new errors.TimeoutError();
    for (let at = 0; at < outcomes.length; at++) this.#settle(first + at, late);
    return outcomes;
  }

  #listen(): void {
    const earlier = this.#answers;
    // A missing right closes the subscription, and the login can get that right later.
    if (earlier && !earlier.isClosed()) return;
    this.#answers = this.#core.subscribe(`${this.#inbox}*`, {
      callback: (error, answer) => {
        if (error) return this.#failAll(error);
        const token = Number(answer.subject.slice(this.#inbox.length));
        this.#settle(token, outcomeOf(answer));
      },
    });
    if (!earlier) void this.#watchConnection();
  }

  async #watchConnection(): Promise<void> {
    for await (const status of this.#core.status()) {
      if (status.type === "error") this.#failDenied(status.error);
    }
    this.#failAll(new errors.RequestError("connection closed"));
  }

  /** The server reports each denied message once. */
  #failDenied(error: Error): void {
    if (!(error instanceof errors.PermissionViolationError)) return;
    if (error.operation !== "publish") return;
    for (const { token, subject } of this.#unanswered.values()) {
      if (subject === error.subject) return this.#settle(token, error);
    }
  }

  #failAll(error: Error): void {
    for (const token of this.#unanswered.keys()) this.#settle(token, error);
  }

  #settle(token: number, outcome: Outcome): void {
    const message = this.#unanswered.get(token);
    if (!message) return;
    this.#unanswered.delete(token);
    message.settle(token, outcome);
  }
}

function outcomeOf(answer: Msg): Outcome {
  try {
    if (answer.data.length === 0 && answer.headers?.code === noResponders) {
      return new Error(noStreamAnswers);
    }
    const { error, stream, seq } = answer.json<PubAck & { error?: ApiError }>();
    if (error?.err_code === JetStreamApiCodes.JetStreamNotEnabledForAccount) {
      return new Error(noStreamAnswers);
    }
    if (error) return new JetStreamApiError(error);
    // Any subscriber of a subject can answer before the stream does.
    return stream && seq > 0 ? Number(seq) : new Error(foreignAnswer);
  } catch (cause) {
    return new Error(foreignAnswer, { cause });
  }
}
