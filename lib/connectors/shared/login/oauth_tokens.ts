/**
 * Gets and renews tokens for client credentials (RFC 6749, section 4.4), with one request at a time.
 * No record is at fault for a missing token, so each error has a code that makes records wait.
 */
import { Buffer } from "node:buffer";
import { type Clock, systemClock } from "../../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import {
  type Answer,
  answerError,
  isTemporary,
  membersOf,
} from "../http/http_answer.ts";
import { HttpClient } from "../http/http_client.ts";
import type { OAuthOptions } from "./oauth_option.ts";

/** Time and bytes of the answer to a request for an OAuth token. Then the request fails. */
const tokenRequestMs = 10_000;
const tokenAnswerBytesMax = 256 * 1024;
/** Time that a caller waits for a renewal while the previous token is valid. Then it uses that token. */
const tokenRenewalWaitMs = 1_000;
/** Time between two renewals of a token that has not expired, after a failure or a refusal. */
export const tokenRetryMs = 10_000;
/** Time after which a token without `expires_in` is renewed. */
const tokenUnknownLifeMs = 5 * 60_000;

/** Both times are on the monotonic clock. */
export interface Token {
  readonly value: string;
  /** From this time on, `get` asks for a new token. */
  readonly renewAtMs: number;
  /** Infinity if the server does not say it. */
  readonly expiresAtMs: number;
}

/** A token is renewed after this part of its life. */
const renewalShare = 0.8;

export class OAuthTokens implements AsyncDisposable {
  readonly #options: OAuthOptions;
  readonly #clock: Clock;
  readonly #client: HttpClient;
  readonly #closing = new AbortController();
  #token: Token | undefined;
  #renewal: Promise<Token> | undefined;
  #droppedAtMs = -Infinity;

  constructor(options: OAuthOptions, clock: Clock = systemClock) {
    this.#options = options;
    this.#clock = clock;
    this.#client = new HttpClient({ tls: options.tls });
  }

  /**
   * Rejects with Unavailable or FailedPrecondition, at the latest after `waitMs`. If a renewal fails
   * or is slow, the previous token serves until it expires.
   */
  async get(waitMs: number = 2 * tokenRequestMs): Promise<Token> {
    const held = this.#token, nowMs = this.#clock.monotonicMs();
    if (held && nowMs < held.renewAtMs) return held;
    const renewal = this.#renewal ??= this.#request()
      .then((token) => this.#token = token)
      .finally(() => this.#renewal = undefined);
    if (held && nowMs + tokenRenewalWaitMs < held.expiresAtMs) {
      const renewAtMs = Math.min(nowMs + tokenRetryMs, held.expiresAtMs);
      const kept = this.#token = { ...held, renewAtMs };
      return await inTime(Math.min(waitMs, tokenRenewalWaitMs), renewal)
        .catch(() => undefined) ?? kept;
    }
    const token = await inTime(waitMs, renewal);
    if (token) return token;
    const { origin } = new URL(this.#options.token_url);
    throw this.#failure(
      new ConveyorError(Code.Unavailable, `${origin} did not answer in time`),
    );
  }

  /**
   * Reports that a server has refused the token. Returns true if `get` now gives another one. A server
   * that refuses all tokens causes only one request in `tokenRetryMs`, because issuers have quotas.
   */
  refused({ value }: Pick<Token, "value">): boolean {
    if (this.#token?.value !== value) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#droppedAtMs + tokenRetryMs) return false;
    this.#droppedAtMs = nowMs;
    this.#token = undefined;
    return true;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled([this.#renewal]);
    this.#client.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #request(): Promise<Token> {
    const options = this.#options;
    const form = new URLSearchParams([...options.parameters]);
    const headers: Record<string, string> = {
      "content-type": "application/x-www-form-urlencoded",
      accept: "application/json",
    };
    form.set("grant_type", "client_credentials");
    if (options.scope) form.set("scope", options.scope);
    if (options.credentials_in === "body") {
      form.set("client_id", options.client_id);
      form.set("client_secret", options.client_secret);
    } else headers.authorization = `Basic ${basicLogin(options)}`;
    const startMs = this.#clock.monotonicMs();
    try {
      const answer = await this.#client.send(new URL(options.token_url), {
        method: "POST",
        headers,
        body: Buffer.from(form.toString()),
        answerBytesMax: tokenAnswerBytesMax,
        signal: this.#closing.signal,
        deadlineMs: systemClock.monotonicMs() + tokenRequestMs,
      });
      return tokenOf(answer, startMs);
    } catch (error) {
      throw this.#failure(asConveyorError(error));
    }
  }

  #failure({ code, message, retryDelayMs }: ConveyorError): ConveyorError {
    // Some servers repeat the request in their error.
    const words = secretHider([["…", this.#options.client_secret]])(message);
    return new ConveyorError(
      code === Code.FailedPrecondition ? code : Code.Unavailable,
      `Cannot get an OAuth token: ${words}`,
      retryDelayMs === undefined ? {} : { retryDelayMs },
    );
  }
}

/** Unlike in basic authentication, both parts are escaped (section 2.3.1). */
function basicLogin({ client_id, client_secret }: OAuthOptions): string {
  return btoa([client_id, client_secret].map(encodeURIComponent).join(":"));
}

/** An error shows only the fields that are meant for it. Any other field can have a token. */
function tokenOf(answer: Answer, startMs: number): Token {
  const fields = membersOf(answer);
  const value = fields.access_token;
  if (answer.ok && typeof value === "string" && /^[!-~]+$/.test(value)) {
    // Some servers send the number as a text.
    const lifeMs = 1_000 * Number(fields.expires_in);
    return lifeMs > 0
      ? {
        value,
        renewAtMs: startMs + renewalShare * lifeMs,
        expiresAtMs: startMs + lifeMs,
      }
      : {
        value,
        renewAtMs: startMs + tokenUnknownLifeMs,
        expiresAtMs: Infinity,
      };
  }
  const reason = [fields.error, fields.error_description]
    .filter((each) => typeof each === "string").join(": ");
  if (isTemporary(answer.status)) {
    throw answerError(answer, Code.Unavailable, reason);
  }
  throw answerError(
    answer,
    Code.FailedPrecondition,
    reason || answer.status === 401
      ? `${
        reason || "no reason"
      }; check "client_id", "client_secret", "scope" and "credentials_in" of "oauth"`
      : 'no JSON with a valid "access_token"; check "token_url" of "oauth"',
  );
}
