/** Runs queries about one table over the HTTP interface of ClickHouse. Names are parameters. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  bulkCode,
  textOf,
} from "../shared/http/http_answer.ts";
import { HttpClient, type HttpRequest } from "../shared/http/http_client.ts";
import { type ClickHouseOptions, ignoresUnknownFields } from "./definition.ts";

const defaults = {
  // The server answers after the rows are stored, so the status tells the outcome.
  wait_end_of_query: "1",
  async_insert: "0",
  wait_for_async_insert: "1",
  insert_distributed_sync: "1",
  date_time_input_format: "best_effort",
  // The profile of a user can let the server skip rows, and say nothing.
  input_format_allow_errors_num: "0",
  input_format_allow_errors_ratio: "0",
};

const aboutRow = new Set([
  "ARGUMENT_OUT_OF_BOUND",
  "CANNOT_CONVERT_TYPE",
  "CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN",
  "DECIMAL_OVERFLOW",
  "FUNCTION_THROW_IF_VALUE_IS_NON_ZERO",
  "ILLEGAL_DIVISION",
  "INCORRECT_DATA",
  "SIZES_OF_ARRAYS_DONT_MATCH",
  "TOO_LARGE_STRING_SIZE",
  "TYPE_MISMATCH",
  "UNEXPECTED_DATA_AFTER_PARSED_VALUE",
  "UNKNOWN_ELEMENT_OF_ENUM",
  "VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE",
  "VIOLATED_CONSTRAINT",
]);
const aboutOptions = new Set([
  "ACCESS_DENIED",
  "AUTHENTICATION_FAILED",
  "QUERY_IS_PROHIBITED",
  "READONLY",
  "REQUIRED_PASSWORD",
  "SETTING_CONSTRAINT_VIOLATION",
  "UNKNOWN_DATABASE",
  "UNKNOWN_SETTING",
  "UNKNOWN_TABLE",
  "UNKNOWN_USER",
]);
/** After some of these errors the rows are stored, so the batch must come again unchanged. */
const aboutServer = new Set([
  "ALL_CONNECTION_TRIES_FAILED",
  "KEEPER_EXCEPTION",
  "NETWORK_ERROR",
  "NOT_ENOUGH_SPACE",
  "REPLICA_IS_NOT_IN_QUORUM",
  "SOCKET_TIMEOUT",
  "TABLE_IS_READ_ONLY",
  "TOO_FEW_LIVE_REPLICAS",
  "TOO_MANY_PARTS",
  "TOO_MANY_SIMULTANEOUS_QUERIES",
  "UNKNOWN_STATUS_OF_INSERT",
  "UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE",
]);

/** An insert that failed in a materialized view. The table and its other views may have the rows. */
export class ViewError extends ConveyorError {}

/** The text of a query before and after a string with rows. */
export type Rehearsal = readonly [before: string, after: string];

const defaultQueryBytes = 262_144;

/** An insert without a row. */
export const noRows: HttpRequest = { body: Uint8Array.of(10) };

export class ClickHouse implements Disposable {
  readonly #options: ClickHouseOptions;
  readonly #client: HttpClient;

  constructor(options: ClickHouseOptions) {
    this.#options = options;
    this.#client = new HttpClient(options, options.compression);
  }

  /** Returns the rows of a query, which can use `{database:String}` and `{table:String}`. */
  async select<Row>(query: string): Promise<readonly Row[]> {
    const text = await this.#run(
      { query: `${query} FORMAT JSONEachRow` },
      { body: new Uint8Array(0) },
    );
    return text.split("\n").filter(Boolean).map((line) => JSON.parse(line));
  }

  /** Inserts the JSON lines of `request`. A table that remembers `token` drops a repeat. */
  async insert(token: string, request: HttpRequest): Promise<void> {
    await this.#run({
      query:
        "INSERT INTO {database:Identifier}.{table:Identifier} FORMAT JSONEachRow",
      insert_deduplication_token: token,
    }, request);
  }

  /** Runs a query on the JSON lines of `request`, and drops its result. */
  async rehearse(
    [before, after]: Rehearsal,
    request: HttpRequest,
  ): Promise<void> {
    // No row can know this mark, so none can end the text.
    const mark = `$r${crypto.randomUUID().replaceAll("-", "")}$`;
    const body = new ByteWriter().text(`SELECT * FROM (${before}${mark}`)
      .raw(request.body!).text(`${mark}${after}) FORMAT Null`).written;
    await this.#run(
      {
        max_query_size: `${body.length + defaultQueryBytes}`,
        // The rows are part of the query.
        log_queries: "0",
      },
      { ...request, body },
    );
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #run(
    parameters: Readonly<Record<string, string>>,
    request: HttpRequest,
  ): Promise<string> {
    const { database, table, settings } = this.#options;
    const url = new URL(this.#options.url);
    const all = {
      ...defaults,
      ...Object.fromEntries(settings),
      // By default the server silently drops a misspelt field.
      input_format_skip_unknown_fields: ignoresUnknownFields(this.#options)
        ? "1"
        : "0",
      ...parameters,
      param_database: database,
      param_table: table,
    };
    for (const [name, value] of Object.entries(all)) {
      url.searchParams.set(name, value);
    }
    const answer = await this.#client.send(url, { method: "POST", ...request });
    const text = textOf(answer);
    // An insert has no answer. A text is a late error, or the page of another server.
    const isInsert = request.body!.length > 0;
    if (
      isSuccess(answer) && (text === "" || !isInsert && text.startsWith("{"))
    ) {
      return text;
    }
    const code = codeOfError(text) ??
      (isInsert ? bulkCode : blamelessCode)(answer.status);
    if (isInsert && text.includes("while pushing to view")) {
      throw new ViewError(code, answerError(answer).message);
    }
    const isAboutSetting = code === Code.InvalidArgument && !isInsert;
    throw answerError(answer, isAboutSetting ? Code.FailedPrecondition : code);
  }
}

/** An error can come after the status. */
export function isSuccess({ ok, headers }: Answer): boolean {
  return ok && !headers.has("x-clickhouse-exception-code");
}

/** The status does not tell who is at fault, but the name of the error does. */
export function codeOfError(text: string): Code | undefined {
  // The text quotes the bad row before the name.
  const name = [...text.matchAll(/\(([A-Z][A-Z\d_]+)\)/g)].at(-1)?.[1] ?? "";
  if (aboutOptions.has(name)) return Code.FailedPrecondition;
  if (text.includes("Too many partitions for single INSERT")) {
    return Code.InvalidArgument;
  }
  if (aboutServer.has(name)) return Code.Unavailable;
  // A conversion such as toInt32('') has the same error as a connection that was cut.
  const isEmptyText = name === "ATTEMPT_TO_READ_AFTER_EOF" &&
    text.includes("while executing 'FUNCTION ");
  return isEmptyText || aboutRow.has(name) ||
      /^CANNOT_PARSE_|_FROM_TEXT$/.test(name)
    ? Code.InvalidArgument
    : undefined;
}
