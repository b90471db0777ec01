/** Runs the statements of a ClickHouse mirror. They travel in the body, which has no limit of a URL. */
import { systemClock } from "../../../../base/clock.ts";
import { Code } from "../../../../base/errors.ts";
import { mirrorRequestMs } from "../../../../mirror/limits.ts";
import {
  answerError,
  blamelessCode,
  textOf,
} from "../../../http/http_answer.ts";
import { HttpClient } from "../../../http/http_client.ts";
import type { ClickHouseOptions } from "../definition.ts";
import { codeOfError } from "../server.ts";

/** A profile or the option `settings` must not change these, or the copy would differ. */
const exactness = {
  wait_end_of_query: "1",
  async_insert: "0",
  precise_float_parsing: "1",
  insert_null_as_default: "0",
  date_time_output_format: "simple",
  output_format_decimal_trailing_zeros: "0",
  // A column can have the name of an alias.
  prefer_column_name_to_alias: "1",
};
const defaultQueryBytes = 262_144;

export class MirrorServer implements Disposable {
  readonly #options: ClickHouseOptions;
  readonly #client: HttpClient;
  readonly #closed = new AbortController();

  constructor(options: ClickHouseOptions) {
    this.#options = options;
    this.#client = new HttpClient(options, options.compression);
  }

  /** Runs a statement without a result. */
  async run(statement: string): Promise<void> {
    await this.#send(statement, Infinity);
  }

  /** The rows of a query whose columns are strings. Undefined if they have more than `bytesMax`. */
  async rows<Row = (string | null)[]>(
    query: string,
    bytesMax = Infinity,
  ): Promise<Row[] | undefined> {
    const statement = `${query} FORMAT JSONCompactEachRow`;
    return (await this.#send(statement, bytesMax))?.split("\n")
      .filter(Boolean).map((line) => JSON.parse(line));
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#client.close();
  }

  async #send(
    statement: string,
    answerBytesMax: number,
  ): Promise<string | undefined> {
    const body = new TextEncoder().encode(statement);
    const url = new URL(this.#options.url);
    const settings = {
      // Rows and keys are part of these statements.
      ...!/^(CREATE|ALTER)/.test(statement) && { log_queries: "0" },
      ...Object.fromEntries(this.#options.settings),
      ...exactness,
      max_query_size: `${body.length + defaultQueryBytes}`,
    };
    for (const [name, value] of Object.entries(settings)) {
      url.searchParams.set(name, value);
    }
    const answer = await this.#client.send(url, {
      method: "POST",
      body,
      signal: this.#closed.signal,
      deadlineMs: systemClock.monotonicMs() + mirrorRequestMs,
      answerBytesMax,
    });
    if (answer.ok && answer.body.length >= answerBytesMax) return undefined;
    const text = textOf(answer);
    // Any other text is a late error, or the page of another server.
    if (answer.ok && (text === "" || text.startsWith("["))) return text;
    const isOwnError = /^Code: \d+/.test(text);
    throw answerError(
      answer,
      codeOfError(text) ??
        (isOwnError ? Code.FailedPrecondition : blamelessCode(answer.status)),
    );
  }
}
