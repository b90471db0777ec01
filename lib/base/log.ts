/**
 * The log of a process: lines of text or JSON on standard error. Only this file imports @std/log,
 * which is no longer maintained, so it can be replaced here.
 */
import {
  BaseHandler,
  getLogger,
  type LevelName,
  type LogRecord,
  setup,
} from "@std/log";
import { invalidArgument } from "./errors.ts";
import { inspect, print } from "./platform.ts";

export interface LogOptions {
  /** Lowest level that is written. @default "INFO" */
  readonly level?: LevelName;
  /** `text` for people, `json` for collectors. @default "text" */
  readonly format?: "text" | "json";
}

/** Data of a log line, beside its message. */
export type LogFields = { readonly [name: string]: unknown };

const levels: readonly LevelName[] = [
  "DEBUG",
  "INFO",
  "WARN",
  "ERROR",
  "CRITICAL",
];
const name = "conveyor";

class StderrHandler extends BaseHandler {
  override log(message: string): void {
    print("stderr", `${message}\n`);
  }
}

/** Sets level and format of later lines. */
export function configureLog(options: LogOptions = {}): void {
  const { level = "INFO", format = "text" } = options;
  if (!levels.includes(level)) {
    throw invalidArgument(
      "level",
      `must be one of ${levels.join(", ")}`,
      level,
    );
  }
  const formatter = format === "json" ? jsonLine : textLine;
  setup({
    handlers: { stderr: new StderrHandler(level, { formatter }) },
    loggers: { [name]: { level, handlers: ["stderr"] } },
  });
}

/** Writes log lines. Variable data goes into fields, so the message stays searchable. */
export const log: Log = {
  debug: (message, fields = {}) => void getLogger(name).debug(message, fields),
  info: (message, fields = {}) => void getLogger(name).info(message, fields),
  warn: (message, fields = {}) => write("warn", message, fields),
  error: (message, fields = {}) => write("error", message, fields),
};

const listeners = new Set<(text: string) => void>();

/** Calls `listener` with the text of each later warning and error. Returns the function that stops that. */
export function onWarning(listener: (text: string) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

function write(
  level: "warn" | "error",
  message: string,
  fields: LogFields,
): void {
  getLogger(name)[level](message, fields);
  for (const listener of listeners) listener(message + fieldsText(fields));
}

export type Log = {
  readonly [level in "debug" | "info" | "warn" | "error"]: (
    message: string,
    fields?: LogFields,
  ) => void;
};

function fieldsOf(record: LogRecord): LogFields {
  return (record.args[0] ?? {}) as LogFields;
}

function textLine(record: LogRecord): string {
  const { datetime, levelName, msg } = record;
  return `${datetime.toISOString()} ${levelName} ${msg}${
    fieldsText(fieldsOf(record))
  }`;
}

function fieldsText(fields: LogFields): string {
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
  if (value instanceof Error) return value.stack ?? value.message;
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
