/**
 * The log of a process: lines of text or JSON on standard error. Only this file imports @std/log,
 * which is no longer maintained, so it can be replaced here.
 */
import { BaseHandler, Logger, type LogRecord } from "@std/log";
import { invalidArgument } from "./errors.ts";
import { isOutOfFiles, isOutOfFilesError } from "./open_files.ts";
import { inspect, print } from "./platform.ts";
import { advised, type LoggedProblem, type Problem } from "./problem.ts";
import { currentScope } from "./scope.ts";

/** The level of a log line. */
export type LogLevel = "DEBUG" | "INFO" | "WARN" | "ERROR" | "CRITICAL";

/** Options of `configureLog`. */
export interface LogOptions {
  /** Lowest level that is written. @default "INFO" */
  readonly level?: LogLevel;
  /** `text` for people, `json` for collectors. @default "text" */
  readonly format?: "text" | "json";
  /** Gets each line, without its line end. @default prints to standard error */
  readonly write?: (line: string, level: LogLevel) => void;
}

/** Data of a log line, beside its message. */
export type LogFields = { readonly [name: string]: unknown };

const levels: readonly LogLevel[] = [
  "DEBUG",
  "INFO",
  "WARN",
  "ERROR",
  "CRITICAL",
];

/** It is not among the named loggers of @std/log, which belong to the program. */
let logger: Logger;

class LineHandler extends BaseHandler {
  readonly #write: NonNullable<LogOptions["write"]>;
  #level: LogLevel = "INFO";

  constructor({ level, format, write }: Required<LogOptions>) {
    super(level, { formatter: format === "json" ? jsonLine : textLine });
    this.#write = write;
  }

  override handle(record: LogRecord): void {
    this.#level = record.levelName as LogLevel;
    super.handle(record);
  }

  override log(line: string): void {
    try {
      this.#write(line, this.#level);
    } catch {
      // A fault in the program's log must not break the step that logs.
      printLine(line);
    }
  }
}

function printLine(line: string): void {
  print("stderr", `${line}\n`);
}

/** Sets the level, the format and the target of the later log lines of all routers and runs in this process. */
export function configureLog(options: LogOptions = {}): void {
  const { level = "INFO", format = "text", write = printLine } = options;
  if (!levels.includes(level)) {
    throw invalidArgument(
      "level",
      `must be one of ${levels.join(", ")}`,
      level,
    );
  }
  if (format !== "text" && format !== "json") {
    throw invalidArgument("format", 'must be "text" or "json"', format);
  }
  if (typeof write !== "function") {
    throw invalidArgument("write", "must be a function", write);
  }
  const handlers = [new LineHandler({ level, format, write })];
  logger = new Logger("conveyor", level, { handlers });
}

/** Writes log lines. Variable data goes into fields, so the message stays searchable. The advice follows the message. */
export const log: Log = logTo((line) => {
  const message = advised(line.message, line.problem?.advice);
  const own = currentScope()?.listeners;
  if (!own) logger[line.level](message, line.fields);
  for (const listener of own ?? listeners) listener({ ...line, message });
});

export type Warn = (text: string, problem?: Problem) => void;

export interface LogLine {
  readonly level: keyof Log;
  readonly message: string;
  readonly fields: LogFields;
  readonly problem?: LoggedProblem | undefined;
}

export type Log = {
  readonly [level in "debug" | "info" | "warn" | "error"]: (
    message: string,
    fields?: LogFields,
    problem?: LoggedProblem,
  ) => void;
};

export function logTo(write: (line: LogLine) => void): Log {
  const at =
    (level: keyof Log): Log["warn"] => (message, fields = {}, problem) =>
      write({ level, message, fields, problem });
  return {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
  };
}

export function withFields(
  line: LogLine,
  change: (value: unknown) => unknown,
): LogLine {
  const all = Object.entries(line.fields).map(([key, it]) => [key, change(it)]);
  return { ...line, fields: Object.fromEntries(all) };
}

const listeners = new Set<(line: LogLine) => void>();

/** Calls `listener` with each later line of its scope, of any level. Returns the function that stops that. */
export function onLine(listener: (line: LogLine) => void): () => void {
  const all = currentScope()?.listeners ?? listeners;
  all.add(listener);
  return () => void all.delete(listener);
}

/** As `onLine`, for the texts of warnings and errors. */
export function onWarning(listener: Warn): () => void {
  return onLine(({ level, message, fields, problem }) => {
    if (level !== "warn" && level !== "error") return;
    listener(message + fieldsText(fields), problem);
  });
}

function fieldsOf(record: LogRecord): LogFields {
  return (record.args[0] ?? {}) as LogFields;
}

function textLine(record: LogRecord): string {
  const { datetime, levelName, msg } = record;
  return `${datetime.toISOString()} ${levelName} ${msg}${
    fieldsText(fieldsOf(record))
  }`;
}

export function fieldsText(fields: LogFields): string {
  return Object.entries(fields).map(([key, value]) =>
    ` ${key}=${typeof value === "string" ? inLine(value) : shown(value)}`
  ).join("");
}

function jsonLine(record: LogRecord): string {
  const fields = Object.fromEntries(
    Object.entries(fieldsOf(record)).map(([key, value]) => [key, shown(value)]),
  );
  return JSON.stringify({
    time: record.datetime.toISOString(),
    level: record.levelName,
    message: record.msg,
    ...fields,
  });
}

/** Escapes line ends in values from outside, which could otherwise imitate a log line. */
function inLine(text: string): string {
  return text.replaceAll(
    /\p{Cc}/gu,
    (control) =>
      control === "\n"
        ? "\\n"
        : `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}

function shown(value: unknown): string {
  if (value instanceof Error) {
    // Deno opens source files to write a stack, and panics if it cannot.
    if (isOutOfFilesError(value) || isOutOfFiles()) return value.message;
    return value.stack ?? value.message;
  }
  return typeof value === "string" ? value : inspect(value);
}

configureLog();

/** A `warn` that writes only its first line. */
export function warningOnce(log: Log): Log["warn"] {
  let hasWarned = false;
  return (message, fields) => {
    if (!hasWarned) log.warn(message, fields);
    hasWarned = true;
  };
}
