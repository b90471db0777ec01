/** Sends each record, or each batch, as one request. */
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import { replaces } from "../../base/seen_cuts.ts";
import { requireValue } from "../../core/records/tombstone.ts";
import { mediaTypes } from "../shared/formats/format.ts";
import { rowWriter, withHead } from "../shared/formats/row_writer.ts";
import type { SinkDriver, Writer } from "../shared/contract/contract.ts";
import { answerError, blamelessCode } from "../shared/http/http_answer.ts";
import { HttpClient } from "../shared/http/http_client.ts";
import { trialConnectionMs } from "../shared/http/limits.ts";
import { sendEach } from "../shared/http/send_each.ts";
import { tryConnection } from "../shared/http/trial_connection.ts";
import { OAuthTokens } from "../shared/login/oauth_tokens.ts";
import { hasSchema } from "../shared/schemas/options.ts";
import { repeatingBeforeHalving } from "../shared/sink/unknown_fault.ts";
import {
  type Encoded,
  failureAt,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import type { HttpSinkOptions } from "./definition.ts";
import { type Post, Sender } from "./sender.ts";
import { Signatures } from "./signatures.ts";

export const driver: SinkDriver<HttpSinkOptions> = {
  async check(options) {
    await using tokens = options.oauth && new OAuthTokens(options.oauth);
    const token = await tokens?.get();
    // A request that the user has not named could have an effect.
    if (options.check_path === undefined) await tryConnection(options);
    else await tryLogin(options, options.check_path, token?.value);
    return [];
  },
  open(options, { log }) {
    const client = new HttpClient(options, options.compression);
    const tokens = options.oauth && new OAuthTokens(options.oauth);
    const post = poster(client, options);
    return {
      write: writer(tokens ? loggedIn(post, tokens) : post, options, log),
      close: () => {
        client.close();
        return tokens?.close();
      },
    };
  },
};

async function tryLogin(
  options: HttpSinkOptions,
  path: string,
  token: string | undefined,
): Promise<void> {
  using client = new HttpClient(options);
  const answer = await client.send(new URL(path, options.url), {
    headers: token ? { authorization: `Bearer ${token}` } : {},
    needsOnlyStatus: true,
    deadlineMs: systemClock.monotonicMs() + trialConnectionMs,
  });
  if (!answer.ok) throw answerError(answer, blamelessCode(answer.status));
}

function poster(client: HttpClient, options: HttpSinkOptions): Post {
  const { format, method } = options;
  const url = new URL(options.url);
  const type = hasSchema(options)
    ? "application/octet-stream"
    : format === "raw" || format === "json"
    ? "application/json"
    : `${mediaTypes[format]}; charset=utf-8`;
  const signatures = options.signature && new Signatures(options.signature);
  return (body, key, call, token) => {
    const headers: Record<string, string> = {
      "content-type": type,
      "idempotency-key": key,
    };
    if (signatures) {
      Object.assign(headers, signatures.sign(key, body, systemClock.nowMs()));
    }
    if (token) headers.authorization = `Bearer ${token}`;
    return client.send(url, {
      method,
      headers,
      body,
      needsOnlyStatus: true,
      ...call,
      isReplacing: call.hasReplacesBy || replaces(method),
    });
  };
}

/** After a 401, the request is sent once more with a new token. */
function loggedIn(post: Post, tokens: OAuthTokens): Post {
  return async (body, key, call) => {
    for (let isFirst = true;; isFirst = false) {
      // If the request ran out of time because of this wait, the stage would suspect the record.
      const leftMs = call.deadlineMs - systemClock.monotonicMs();
      const token = await tokens.get(leftMs / 2);
      const answer = await post(body, key, call, token.value);
      if (answer.status === 401 && isFirst && tokens.refused(token)) continue;
      return answer;
    }
  };
}

function writer(
  post: Post,
  options: HttpSinkOptions,
  log: Log,
): Writer["write"] {
  const { format, concurrency } = options;
  const sender = new Sender(post, options);
  if (format === "raw") {
    return (batch, call) =>
      sendEach(batch, call, concurrency, async (i) => {
        requireValue(batch, i);
        const keys = [batch.idempotencyKey(i)];
        const error = await sender.send(batch.payload(i), keys, call);
        if (error) throw error;
      });
  }
  const { head, row } = rowWriter(
    format === "json" ? "jsonl" : format,
    options,
    log,
  );
  return repeatingBeforeHalving((batch, call) =>
    writeEncoded(batch, row, async (rows) => {
      const body = format === "json"
        ? jsonArray(rows)
        : withHead(head, rows.bytes);
      const keys = rows.indexes.map((i) => batch.idempotencyKey(i));
      const error = await sender.send(body, keys, call);
      return error && rows.indexes.map((i) => failureAt(i, error));
    })
  );
}

/** Each line end becomes a comma, and the last one the closing bracket. */
function jsonArray({ bytes, ends }: Encoded): Uint8Array {
  const array = withHead(Uint8Array.of(0x5b), bytes);
  for (const end of ends) array[end] = 0x2c;
  array[bytes.length] = 0x5d;
  return array;
}
