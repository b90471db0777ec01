/** Runs a driver inside of its Worker, as a service of the kit without a server. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import type { Log, LogFields } from "../../base/log.ts";
import type { CursorStore } from "../cursor/cursor_store.ts";
import { resolvedOptions, specOf } from "./connector_options.ts";
import type { Driver, Listener, StageContext } from "../contract.ts";
import type { OpenSink, Reader } from "../record_contract.ts";
import type { Link } from "./link.ts";
import { secretHider } from "./secret_references.ts";
import { ServedSink } from "./served_sink.ts";
import { ServedSource } from "./served_source.ts";
import type {
  LogLine,
  RouterCalls,
  Sharing,
  WorkerCalls,
  WorkerSetup,
} from "./worker_calls.ts";

type Router = Pick<Link<WorkerCalls, RouterCalls>, "call">;

interface Loaded {
  readonly driver: Driver<unknown, OpenSink | Reader | Listener>;
  readonly options: unknown;
  readonly stage: StageContext;
  readonly hide: (message: string) => string;
}

interface Pull {
  readonly batches: AsyncGenerator<Uint8Array, undefined>;
  readonly ending: AbortController;
}

export class DriverHost implements WorkerCalls {
  readonly #router: Router;
  #loaded!: Loaded;
  #opening: Promise<ServedSink | ServedSource> | undefined;
  readonly #pulls: Map<number, Pull> = new Map();
  #lastPull = 0;

  constructor(router: Router) {
    this.#router = router;
  }

  async load(setup: WorkerSetup): Promise<void> {
    const { secrets, pipelineId, stageId, nodeId } = setup;
    this.#loaded = {
      driver: (await specOf(setup)!.load()).driver as Loaded["driver"],
      options: resolvedOptions(setup, secrets),
      stage: { pipelineId, stageId, nodeId, log: logOf(this.#router) },
      hide: secretHider(secrets),
    };
  }

  ping(): true {
    return true;
  }

  async check(): Promise<readonly string[]> {
    const { driver, options, stage, hide } = this.#loaded;
    return (await driver.check?.(options, stage) ?? []).map(hide);
  }

  async holds(): Promise<string | undefined> {
    const { driver, options, stage, hide } = this.#loaded;
    const held = await driver.holds?.(options, stage);
    return held && hide(held);
  }

  async remove(): Promise<string | undefined> {
    const { driver, options, stage, hide } = this.#loaded;
    const warning = await driver.remove?.(options, stage);
    return warning ? hide(warning) : undefined;
  }

  async write(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    return await (await this.#served() as ServedSink).write(request, signal);
  }

  async sharing(): Promise<Sharing> {
    return await (await this.#source()).sharing();
  }

  pull(request: Uint8Array): number {
    const ending = new AbortController();
    const batches = this.#batches(request, ending.signal);
    this.#pulls.set(++this.#lastPull, { batches, ending });
    return this.#lastPull;
  }

  async next(pull: number): Promise<Uint8Array | undefined> {
    return (await this.#pulls.get(pull)?.batches.next())?.value;
  }

  endPull(number: number): void {
    const pull = this.#pulls.get(number);
    this.#pulls.delete(number);
    pull?.ending.abort();
    pull?.batches.return(undefined).catch(() => {});
  }

  async acknowledge(
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    return await (await this.#source()).acknowledge(request, signal);
  }

  async close(): Promise<void> {
    for (const pull of this.#pulls.keys()) this.endPull(pull);
    await (await this.#opening)?.close();
  }

  async *#batches(request: Uint8Array, signal: AbortSignal): Pull["batches"] {
    yield* (await this.#source()).pull(request, signal);
  }

  #source(): Promise<ServedSource> {
    return this.#served() as Promise<ServedSource>;
  }

  #served(): Promise<ServedSink | ServedSource> {
    return this.#opening ??= this.#open().catch((error) => {
      this.#opening = undefined;
      // No record is at fault if the driver cannot open.
      throw error instanceof ConveyorError && error.code === Code.Unavailable
        ? error
        : new ConveyorError(Code.FailedPrecondition, messageOf(error));
    });
  }

  async #open(): Promise<ServedSink | ServedSource> {
    const { driver, options, stage, hide } = this.#loaded;
    const open = await driver.open(options, stage);
    return "writeBatch" in open
      ? new ServedSink(open, hide)
      : new ServedSource(open, cursorsOf(this.#router), stage.log);
  }
}

function cursorsOf(router: Router): CursorStore {
  return {
    load: (_sourceId, partition) => router.call("loadCursor", partition),
    epoch: (_sourceId, partition) => router.call("epoch", partition),
    save: (_sourceId, partition, saved) =>
      router.call("saveCursor", { ...saved, partition }),
  };
}

/** Lines that are written together cross in one message. */
function logOf(router: Router): Log {
  const lines: LogLine[] = [];
  const at =
    (level: keyof Log) => (message: string, values: LogFields = {}) => {
      const fields = Object.entries(values).map(([name, value]) =>
        [name, messageOf(value)] as const
      );
      if (lines.push({ level, message, fields }) > 1) return;
      queueMicrotask(() => void router.call("log", lines.splice(0)));
    };
  return {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
  };
}
