/**
 * Runs a server as a process: configures it from flags, environment and a file, and returns the
 * exit code. The first signal drains it, the second one stops it at once. An error before it serves
 * is printed as one message on standard error.
 */
import manifest from "../../../deno.json" with { type: "json" };
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
  quote,
} from "../../base/errors.ts";
import { configureLog, log, type LogFields } from "../../base/log.ts";
import { exitCodeFor, exitCodes } from "../../base/exit_codes.ts";
import { StorageError } from "../../core/cluster/store/storage_error.ts";
import type { Renewal } from "../../core/net/access/guard.ts";
import { warnAboutRelease } from "../../core/net/runtime/deno_release.ts";
import { CredentialFiles } from "./credential_files.ts";
import { raiseFileLimit } from "./file_limit.ts";
import { helpText } from "../arguments/help_text.ts";
import { Configuration } from "../settings/configuration.ts";
import {
  configVariable,
  environmentNames,
  misspeltVariables,
} from "../settings/environment.ts";
import { omitUndefined } from "../settings/omit_undefined.ts";
import {
  joinNeeds,
  missingPermissions,
  type Needs,
  permittedVariable as variable,
  processPermits,
} from "../../base/permissions.ts";
import { onEndSignal, print, systemReasonOf } from "../../base/platform.ts";
import {
  type CommandLine,
  parseCommandLine,
  readEnvironment,
} from "../settings/resolve_config.ts";
import type { Setting } from "../settings/setting.ts";
import { passwordHider } from "../arguments/typed_passwords.ts";

/** The server that a command runs. */
export interface Served {
  /** Resolves when it takes calls, with fields for the log. */
  start(): Promise<LogFields>;
  /** Undefined if it is ready after its start. Otherwise it says later whether it has become ready. */
  pendingChecks?(): Promise<boolean> | undefined;
  /** Resolves when it has closed. Rejects if it stopped by itself. */
  run(): Promise<void>;
  renew(renewal: Renewal): void;
  close(): Promise<void>;
}

export interface Command<Options> {
  /** The kind of server in messages: "router". */
  readonly name: string;
  /** The usage line: "server.ts [flags]". */
  readonly usage: string;
  readonly settings: readonly Setting[];
  /** Adds the files of its access folder to the settings. */
  readonly withAccess: (
    config: Configuration,
  ) => Configuration | Promise<Configuration>;
  /** Converts the settings to the options of the server. */
  readonly optionsOf: (
    config: Configuration,
    read: (key: string) => Promise<string>,
  ) => Options | Promise<Options>;
  /** The permissions that it needs, besides those for files that settings name. */
  readonly needsOf: (config: Configuration) => Needs;
  /**
   * Imports and creates the server. Called after all checks, as some of its modules read
   * environment variables on import.
   */
  readonly make: (options: Options) => Promise<Served>;
  /** True if its pipelines load no code after `make`. */
  readonly hasAllCode?: boolean;
}

/** Runs the command. Resolves with the exit code of the process. */
export async function runCommand<Options>(
  command: Command<Options>,
  args: readonly string[],
): Promise<number> {
  const { name, usage, settings, optionsOf, make } = command;
  let config: Configuration | undefined;
  try {
    const line = parseCommandLine(settings, args);
    if (line.kind === "help") {
      print("stdout", helpText(usage, settings));
      return 0;
    }
    if (line.kind === "version") {
      print("stdout", `${manifest.name} ${manifest.version}\n`);
      return 0;
    }
    config = await configured(settings, line);
    configureLog(omitUndefined({
      level: config.text("log.level") as "INFO" | undefined,
      format: config.text("log.format") as "text" | undefined,
    }));
    warnAboutRelease();
    warnOfMisspelt(settings);
    raiseFileLimit();
    config = await command.withAccess(config);
    const missing = notPermitted(command, config);
    if (missing !== undefined) {
      print("stderr", `${missing}\n`);
      return exitCodes.noPermission;
    }
    using files = new CredentialFiles(config, readerOf(config));
    const served = await make(await optionsOf(config, files.readFirst));
    void files.watch((renewal) => served.renew(renewal));
    const { keepHeapTrimmed } = await import("./heap_trim.ts");
    using _trims = keepHeapTrimmed(command.hasAllCode);
    return await serve(name, served);
  } catch (error) {
    return failed(config?.inOperatorsWords(error) ?? error, args);
  }
}

/** A message with the missing permissions, if any. */
function notPermitted<Options>(
  { name, settings, needsOf }: Command<Options>,
  config: Configuration,
): string | undefined {
  const files = config.fileKeys.map((key) => config.text(key)!);
  return missingPermissions(
    name,
    joinNeeds(needsOf(config), { read: files }),
    environmentNames(settings),
    processPermits,
  );
}

/**
 * Warns of environment variables with a mistyped name, if the names of all variables may be read.
 */
function warnOfMisspelt(settings: readonly Setting[]): void {
  if (Deno.permissions.querySync({ name: "env" }).state !== "granted") return;
  const set = Object.keys(Deno.env.toObject());
  for (const [name, meant] of misspeltVariables(settings, set)) {
    log.warn("Ignoring unknown environment variable", { name, meant });
  }
}

async function serve(name: string, served: Served): Promise<number> {
  let signals = 0;
  const onSignal = (): void => {
    if (++signals > 1) Deno.exit(130);
    log.info(`The ${name} is draining; a second signal stops it at once`);
    void served.close();
  };
  const stopListening = onEndSignal(onSignal);
  try {
    const fields = await startedOf(served, () => signals > 0);
    if (fields === undefined) return 0;
    const tell = (state: string): void => {
      if (signals === 0) log.info(`The ${name} ${state}`, fields);
    };
    const pending = served.pendingChecks?.();
    tell(pending ? "has started" : "is ready");
    void pending?.then((hasPassed) => hasPassed && tell("is ready"));
    await served.run();
    return 0;
  } finally {
    await served.close();
    stopListening();
  }
}

/**
 * Starts the server. Resolves with undefined if a signal came during the start and made it fail.
 */
async function startedOf(
  served: Served,
  isEnding: () => boolean,
): Promise<LogFields | undefined> {
  try {
    return await served.start();
  } catch (error) {
    if (isEnding()) return undefined;
    throw error;
  }
}

/** Collects flags, environment variables, and the file that `--config` or CONVEYOR_CONFIG names. */
export async function configured(
  settings: readonly Setting[],
  { file, flags }: Omit<Extract<CommandLine, { kind: "run" }>, "kind">,
): Promise<Configuration> {
  const environment = readEnvironment(settings, variable);
  const named = file ?? variable(configVariable);
  if (named === undefined) {
    return new Configuration(settings, [flags, environment]);
  }
  const place = file === undefined ? configVariable : "--config";
  const bytes = await readBytes(named, place);
  const { decodeConfigFile } = await import("../settings/config_file.ts");
  const values = decodeConfigFile(settings, named, bytes);
  return new Configuration(settings, [flags, environment, values]);
}

/** Reads the file that a setting names. */
function readerOf(config: Configuration): (key: string) => Promise<string> {
  return async (key) => {
    const bytes = await readBytes(config.text(key) ?? "", config.placeOf(key));
    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  };
}

/** Reads a file. `place` is the flag, variable or key that named it. */
async function readBytes(path: string, place: string): Promise<Uint8Array> {
  if (!processPermits.query({ name: "read", path })) {
    throw new ConveyorError(
      Code.PermissionDenied,
      `Cannot read ${quote(path)} (${place}): permission denied; add ` +
        `--allow-read=${path}, and the permissions for files that it names`,
    );
  }
  try {
    return await Deno.readFile(path);
  } catch (error) {
    throw invalidArgument(
      place,
      `must name a readable file (${systemReasonOf(error)})`,
      path,
    );
  }
}

function failed(error: unknown, args: readonly string[]): number {
  const text = error instanceof ConveyorError
    ? error.message
    : `Cannot start: ${messageOf(error)}`;
  print("stderr", `${passwordHider(args)(text)}\n`);
  return exitCodeOf(error);
}

/** Like `exitCodeFor`. For storage errors: 78 if an operator must repair it, else 69. */
export function exitCodeOf(error: unknown): number {
  if (error instanceof StorageError) {
    return error.needsOperator
      ? exitCodes.configuration
      : exitCodes.unavailable;
  }
  return error instanceof ConveyorError ? exitCodeFor(error) : 1;
}
