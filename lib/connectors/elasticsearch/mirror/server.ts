/** Sends the requests of an Elasticsearch mirror. */
import { systemClock } from "../../../base/clock.ts";
import { Code, type ConveyorError } from "../../../base/errors.ts";
import { mediaTypes } from "../../shared/formats/format.ts";
import { mirrorRequestMs } from "../../shared/mirror/limits.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  isTemporary,
  textOf,
} from "../../shared/http/http_answer.ts";
import { HttpClient, urlBelow } from "../../shared/http/http_client.ts";
import { itemsOf, wordsOf } from "../bulk_answer.ts";
import type { ElasticsearchOptions } from "../definition.ts";
import { tryWrite } from "../index_check.ts";
import type { Mappings } from "./layout.ts";

export interface Index {
  /** Differs from the name of the target if that is an alias. */
  readonly name: string;
  readonly aliases: Readonly<Record<string, object>>;
  readonly mappings: Mappings;
  readonly settings: Readonly<Record<string, unknown>>;
}

interface Hit {
  readonly _id: string;
  readonly sort?: readonly (string | null)[];
}

export class MirrorServer implements Disposable {
  readonly #url: string;
  readonly #client: HttpClient;
  readonly #closed = new AbortController();

  constructor(options: ElasticsearchOptions) {
    this.#url = options.url;
    this.#client = new HttpClient(options, options.compression);
  }

  /** The JSON of the answer. Undefined if the index or the document is missing. */
  async ask<Result>(
    method: string,
    path: string,
    body?: object,
  ): Promise<Result | undefined> {
    const answer = await this.send(method, path, body && JSON.stringify(body));
    const text = textOf(answer);
    if (answer.status === 404 && /index_not_found|"found":false/.test(text)) {
      return undefined;
    }
    if (!answer.ok || !text.startsWith("{")) throw errorOf(answer);
    const result = JSON.parse(text);
    // The answer lacks the documents of a shard that is down.
    if (result.timed_out || result._shards?.failed > 0) {
      throw answerError(answer, Code.Unavailable);
    }
    return result;
  }

  /** Undefined if the index is missing. */
  async index(target: string): Promise<Index | undefined> {
    const found = await this.ask<Record<string, Omit<Index, "name">>>(
      "GET",
      `${encodeURIComponent(target)}?flat_settings=true`,
    );
    const [first, second] = Object.entries(found ?? {});
    if (!second) return first && { ...first[1], name: first[0] };
    throw mirrorStop(
      `${JSON.stringify(target)} stands for several indexes, but a mirror ` +
        'needs one for each table. Change the option "index"',
    );
  }

  /** Sees all earlier writes. Empty if the index is missing. */
  async search(target: string, body: object): Promise<readonly Hit[]> {
    const index = encodeURIComponent(target);
    await this.ask("POST", `${index}/_refresh`);
    const found = await this.ask<{ hits: { hits: readonly Hit[] } }>(
      "POST",
      `${index}/_search?allow_partial_search_results=false`,
      { ...body, _source: false },
    );
    return found?.hits.hits ?? [];
  }

  /**
   * Sends actions with external versions, each with its lines. A conflict with a newer version counts as
   * done. Returns the first action that the server refuses, or else the highest sequence number plus 1.
   */
  async bulk(
    index: string,
    actions: readonly string[],
  ): Promise<{ readonly at: number; readonly reason: string } | bigint> {
    const answer = await this.send(
      "POST",
      `${
        encodeURIComponent(index)
      }/_bulk?filter_path=error,items.*.status,items.*.error,items.*._seq_no`,
      actions.join(""),
    );
    if (!answer.ok) throw errorOf(answer);
    let highest = -1;
    for (const [at, item] of itemsOf(answer, actions.length).entries()) {
      const { status, error, _seq_no: sequence = -1 } = item;
      if (sequence > highest) highest = sequence;
      if (!error || error.type === "version_conflict_engine_exception") {
        continue;
      }
      const reason = wordsOf(error);
      if (!isTemporary(status)) return { at, reason };
      throw answerError({ ...answer, status }, Code.Unavailable, reason);
    }
    return BigInt(highest + 1);
  }

  /** Tries a write that changes nothing. Returns the reason if the index refuses it. */
  tryWrite(index: string): Promise<string | undefined> {
    return tryWrite(this.#client, this.#url, index);
  }

  /** The highest sequence number of the running shards, plus 1. Undefined if the user may not see it. */
  async markOf(index: string): Promise<bigint | undefined> {
    const answer = await this.send(
      "GET",
      `${
        encodeURIComponent(index)
      }/_stats/docs?level=shards&filter_path=error,**.max_seq_no`,
      undefined,
    );
    if (answer.status === 403 || answer.status === 410) return undefined;
    if (!answer.ok && answer.status !== 404) throw errorOf(answer);
    return BigInt(
      textOf(answer).matchAll(/"max_seq_no":(\d+)/g)
        .reduce((mark, [, number]) => Math.max(mark, Number(number) + 1), 0),
    );
  }

  send(
    method: string,
    path: string,
    body: string | undefined,
    answerBytesMax = Infinity,
  ): Promise<Answer> {
    const [name, query] = path.split("?");
    const url = urlBelow(this.#url, name!);
    for (const pair of new URLSearchParams(query)) {
      url.searchParams.set(...pair);
    }
    const type = name!.endsWith("/_bulk")
      ? mediaTypes.jsonl
      : "application/json";
    return this.#client.send(url, {
      method,
      headers: { "content-type": type },
      ...body && { body: new TextEncoder().encode(body) },
      signal: this.#closed.signal,
      deadlineMs: systemClock.monotonicMs() + mirrorRequestMs,
      answerBytesMax,
    });
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#client.close();
  }
}

export function errorOf(answer: Answer): ConveyorError {
  return answerError(answer, blamelessCode(answer.status));
}
