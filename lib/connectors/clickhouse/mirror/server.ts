/** Runs the statements of a ClickHouse mirror. They travel in the body, which has no limit of a URL. */
import { systemClock } from "../../../base/clock.ts";
import { Code } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { mirrorRequestMs } from "../../shared/mirror/limits.ts";
import {
  answerError,
  blamelessCode,
  textOf,
} from "../../shared/http/http_answer.ts";
import { HttpClient } from "../../shared/http/http_client.ts";
import { isOutage } from "../../shared/sink/unknown_fault.ts";
import type { ClickHouseOptions } from "../definition.ts";
import { codeOfError, isSuccess } from "../server.ts";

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
  // The URL of ClickHouse Cloud leads to any replica, and the mirror reads what it has written.
  select_sequential_consistency: "1",
  use_query_cache: "0",
  // At a limit, "break" would cut the result without an error.
  read_overflow_mode: "throw",
  result_overflow_mode: "throw",
  set_overflow_mode: "throw",
  timeout_overflow_mode: "throw",
  input_format_allow_errors_num: "0",
  input_format_allow_errors_ratio: "0",
  // A database with the engine Replicated would answer CREATE and ALTER with a table of its hosts.
  distributed_ddl_output_mode: "none",
};
/** With a `Replicated` engine, `select_sequential_consistency` covers only such inserts. */
const quorum = { insert_quorum: "auto", insert_quorum_parallel: "0" };
const defaultQueryBytes = 262_144;

export class MirrorServer implements Disposable {
  readonly #options: ClickHouseOptions;
  readonly #client: HttpClient;
  readonly #closed = new AbortController();
  readonly #log: Log;
  #firstName: string | null = null;
  /** True once a second server has answered at the URL. */
  #isBalanced = false;
  #hasWarned = false;

  constructor(options: ClickHouseOptions, log: Log) {
    this.#log = log;
    this.#options = options;
    this.#client = new HttpClient(options, options.compression);
  }

  /** Runs a statement without a result. */
  async run(statement: string): Promise<void> {
    await this.#send(statement, Infinity);
  }

  /** Inserts rows so that each later read sees them, whichever server it reaches. */
  async insert(statement: string, engine: string): Promise<void> {
    const isReplicated = engine.startsWith("Replicated");
    const isApart = this.#isBalanced && !engine.startsWith("Shared");
    if (isApart && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#log.warn(
        isReplicated
          ? 'Several servers answer at the URL, so the mirror now inserts with a quorum. An earlier read may have missed a row: run "conveyor verify --repair"'
          : 'Several servers answer at the URL, and the table is not replicated. Unless one server has changed its name, give the mirror the URL of one server, and run "conveyor verify --repair"',
      );
    }
    await this.#send(
      statement,
      Infinity,
      isApart && isReplicated ? quorum : {},
    );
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

  /** Also true if the server cannot tell. `CHECK GRANT` came with ClickHouse 24.12. */
  async hasGrant(grant: string): Promise<boolean> {
    return await this.#send(`CHECK GRANT ${grant}`, Infinity).catch((error) => {
      if (isOutage(error)) throw error;
    }) !== "0\n";
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#client.close();
  }

  async #send(
    statement: string,
    answerBytesMax: number,
    defaults: Readonly<Record<string, string>> = {},
  ): Promise<string | undefined> {
    const body = new TextEncoder().encode(statement);
    const url = new URL(this.#options.url);
    const settings = {
      // Rows and keys are part of these statements.
      ...!/^(CREATE|ALTER)/.test(statement) && { log_queries: "0" },
      // The next statement must see a new column. ClickHouse Cloud does not wait by default.
      alter_sync: this.#isBalanced ? "2" : "1",
      ...statement.startsWith("ALTER") &&
        { mutations_sync: this.#isBalanced ? "2" : "1" },
      ...defaults,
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
    const name = answer.headers.get("x-clickhouse-server-display-name");
    this.#firstName ??= name;
    this.#isBalanced ||= name !== null && name !== this.#firstName;
    if (answer.ok && answer.body.length >= answerBytesMax) return undefined;
    const text = textOf(answer);
    // Any other text is a late error, or the page of another server.
    if (isSuccess(answer) && /^(\[|[01]\n$|$)/.test(text)) return text;
    const isOwnError = /^Code: \d+/.test(text);
    throw answerError(
      answer,
      codeOfError(text) ??
        (isOwnError ? Code.FailedPrecondition : blamelessCode(answer.status)),
    );
  }
}
