/**
 * Stands in for `jsr:@std/log` 0.224 on machines that cannot reach jsr.io. It has what
 * `lib/base/log.ts` uses, and does the same with it as the original.
 */

const levels = {
  NOTSET: 0,
  DEBUG: 10,
  INFO: 20,
  WARN: 30,
  ERROR: 40,
  CRITICAL: 50,
};

/** The name of a level. */
export type LevelName = keyof typeof levels;

/** A message with its level, its time and its arguments. */
export interface LogRecord {
  readonly msg: string;
  readonly args: unknown[];
  readonly datetime: Date;
  readonly level: number;
  readonly levelName: string;
  readonly loggerName: string;
}

/** Converts a record to a line. */
export type FormatterFunction = (logRecord: LogRecord) => string;

/** Options of a handler. */
export interface BaseHandlerOptions {
  /** @default level and message */
  formatter?: FormatterFunction;
}

/** Formats the records of its level and above. A subclass writes the lines. */
export abstract class BaseHandler {
  readonly #level: number;
  readonly #formatter: FormatterFunction;

  constructor(levelName: LevelName, options: BaseHandlerOptions = {}) {
    this.#level = levels[levelName];
    this.#formatter = options.formatter ??
      (({ levelName, msg }) => `${levelName} ${msg}`);
  }

  handle(logRecord: LogRecord): void {
    if (logRecord.level >= this.#level) this.log(this.#formatter(logRecord));
  }

  abstract log(msg: string): void;
}

/** Gives the messages of its level and above to its handlers. */
export class Logger {
  readonly #name: string;
  readonly #level: number;
  readonly #handlers: readonly BaseHandler[];

  constructor(
    name: string,
    levelName: LevelName,
    options: { handlers: readonly BaseHandler[] },
  ) {
    this.#name = name;
    this.#level = levels[levelName];
    this.#handlers = options.handlers;
  }

  debug(msg: string, ...args: unknown[]): string {
    return this.#log("DEBUG", msg, args);
  }

  info(msg: string, ...args: unknown[]): string {
    return this.#log("INFO", msg, args);
  }

  warn(msg: string, ...args: unknown[]): string {
    return this.#log("WARN", msg, args);
  }

  error(msg: string, ...args: unknown[]): string {
    return this.#log("ERROR", msg, args);
  }

  #log(levelName: LevelName, msg: string, args: unknown[]): string {
    const level = levels[levelName];
    if (level < this.#level) return msg;
    const datetime = new Date();
    const loggerName = this.#name;
    for (const handler of this.#handlers) {
      handler.handle({ msg, args, datetime, level, levelName, loggerName });
    }
    return msg;
  }
}

/** Handlers and loggers by name. */
export interface LogConfig {
  handlers?: Record<string, BaseHandler>;
  loggers?: Record<string, { level?: LevelName; handlers?: string[] }>;
}

const loggers = new Map<string, Logger>();

/** Replaces all loggers. */
export function setup(config: LogConfig): void {
  loggers.clear();
  for (const [name, logger] of Object.entries(config.loggers ?? {})) {
    const { level = "INFO", handlers = [] } = logger;
    const own = handlers.flatMap((each) => config.handlers?.[each] ?? []);
    loggers.set(name, new Logger(name, level, { handlers: own }));
  }
}

/** The logger with this name. It writes nothing if `setup` does not name it. */
export function getLogger(name: string): Logger {
  return loggers.get(name) ?? new Logger(name, "NOTSET", { handlers: [] });
}
