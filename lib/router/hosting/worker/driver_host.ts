/** Runs the driver of one stage inside a Worker, and answers the calls of the router. */
import type { LateCause } from "../../../base/gateway.ts";
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import { setOptionStyle } from "../../../base/option_words.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { BlockBatch } from "../../../core/records/blocks/block_batch.ts";
import { hasBlocks } from "../../../core/records/blocks/block_wire.ts";
import { moves } from "../../../connectors/cutovers.ts";
import type { ReadRequest } from "../../../core/pull/local_source.ts";
import { writeTimeoutShare } from "../../../core/limits.ts";
import { Backlog } from "../../../connectors/shared/contract/backlog.ts";
import type {
  Draft,
  Driver,
  Reader,
  Recopy,
  SourceTables,
  StageContext,
  WriteCall,
  Writer,
} from "../../../connectors/shared/contract/contract.ts";
import type {
  TimeAnswer,
  TimeQuestion,
} from "../../../connectors/shared/source/start_time.ts";
import type { Listener } from "../../../connectors/shared/contract/listener_contract.ts";
import type { Finder } from "../../../connectors/shared/lookup/lookup_contract.ts";
import { resolveDefined } from "../../../connectors/shared/contract/defined_options.ts";
import type { Connector } from "../../../connectors/shared/contract/definition.ts";
import type { Inspector } from "../../../connectors/shared/contract/inspection.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import type { Move } from "../../../connectors/shared/cutover/move.ts";
import { KnownLease } from "./known_lease.ts";
import { movedBytesMin } from "./limits.ts";
import { Link, type LinkPort } from "./link.ts";
import { portWarnings } from "./listen_port.ts";
import { loadDefinition, loadDriver } from "./load_driver.ts";
import type { LookupCalls } from "./lookup_calls.ts";
import { routerCursors } from "./router_cursors.ts";
import { contextOf, gapsOf, type Router } from "./router_ports.ts";
import { SourceReads } from "./source_reads.ts";
import type {
  Acks,
  CheckRequest,
  DriverCalls,
  DriverSetup,
  EndedRead,
  InspectRequest,
  LagRequest,
  MoveRequest,
  MoveSetup,
  OfRead,
  PortState,
  RouterCalls,
  SourceState,
  WriteAnswer,
  WriteRequest,
} from "./worker_calls.ts";
import { writeResults } from "./write_results.ts";
import type { Unread } from "../../../connectors/shared/contract/input.ts";

type Opened = Writer | SourceReads | LookupCalls;

interface Loaded {
  readonly driver: Driver<unknown, Writer | Reader | Listener | Finder>;
  readonly setup: DriverSetup;
  readonly options: unknown;
  readonly stage: StageContext;
  readonly hide: (message: string) => string;
}

export class DriverHost implements DriverCalls {
  readonly #router: Router;
  readonly #lease = new KnownLease((id) =>
    this.#router.call("leaseLeftMs", id)
  );
  #definition!: Connector;
  #loaded!: Loaded;
  #hide!: Loaded["hide"];
  #opening: Promise<Opened> | undefined;
  #reads: SourceReads | undefined;
  #inspector: Promise<Inspector> | undefined;
  #move: Move | undefined;
  #isClosed = false;

  constructor(port: LinkPort) {
    this.#router = new Link<DriverCalls, RouterCalls>(port, this);
  }

  async load(setup: DriverSetup): Promise<void> {
    const { secrets } = setup;
    setOptionStyle(setup.optionStyle);
    this.#definition = await loadDefinition(setup.folder);
    const spec = this.#definition[setup.role]!;
    const options = resolveDefined(this.#definition, setup, secrets);
    this.#loaded = {
      driver: await loadDriver(spec, setup, options) as Loaded["driver"],
      options,
      setup,
      stage: contextOf(this.#router, setup),
      hide: (message) => this.#hide(message),
    };
    this.#hideAlso(secrets);
  }

  ping(): true {
    return true;
  }

  async check(
    { source, sinks, holdsPort, behind }: CheckRequest,
  ): Promise<readonly string[]> {
    const { driver, options, setup, stage, hide } = this.#loaded;
    const { listens } = this.#definition[setup.role]!.facts(options, stage);
    const after = sinks.map((each) =>
      resolveDefined(this.#definition, { ...each, role: "sink" })
    );
    const planned = { ...stage, sinksBehind: () => Promise.resolve(behind) };
    return [
      ...await driver.check?.(options, planned, source, after) ?? [],
      ...holdsPort ? [] : portWarnings(listens),
    ].map(hide);
  }

  async hasFiles(): Promise<boolean | undefined> {
    const { driver, options, stage } = this.#loaded;
    return await driver.hasFiles?.(options, stage);
  }

  isStream(): boolean {
    const { driver, options } = this.#loaded;
    return driver.isStream?.(options) ?? false;
  }

  async hasData(): Promise<boolean | undefined> {
    const { driver, options, stage } = this.#loaded;
    return await driver.hasData?.(options, stage);
  }

  async tables(): Promise<SourceTables | undefined> {
    const { driver, options, stage } = this.#loaded;
    return await driver.tables?.(options, stage);
  }

  async update(before: string): Promise<void> {
    const { driver, setup, options, stage } = this.#loaded;
    const earlier = resolveDefined(this.#definition, {
      ...setup,
      options: before,
    });
    await driver.update?.(options, stage, earlier);
  }

  async kept(waitMs: number): Promise<string | undefined> {
    const { driver, options, stage, hide } = this.#loaded;
    const warning = await driver.kept?.(options, stage, waitMs);
    return warning && hide(warning);
  }

  async recopy(wanted: Recopy): Promise<readonly string[]> {
    const { driver, options, stage, hide } = this.#loaded;
    return (await driver.recopy?.(options, stage, wanted) ?? []).map(hide);
  }

  async findTime(question: TimeQuestion): Promise<TimeAnswer | undefined> {
    const { driver, options, stage } = this.#loaded;
    return await driver.findTime?.(options, stage, question);
  }

  async inspect({ name, request }: InspectRequest): Promise<unknown> {
    const { driver, options, setup, stage } = this.#loaded;
    if (this.#isClosed) throw stopped();
    if (!driver.inspect) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot compare stage ${
          quote(stage.stageId)
        }: the connector ${setup.name} cannot read its rows back. Choose another mirror with --stage`,
      );
    }
    const stored = async () =>
      (await this.#router.call("loadCursor", 0))?.cursor;
    const inspector =
      await (this.#inspector ??= driver.inspect(options, stage, stored));
    if (name === "open") return undefined;
    if (name === "digests" && !(name in inspector)) return undefined;
    return await Reflect.get(inspector, name).call(
      inspector,
      name === "compare" ? new BatchView(request as Uint8Array) : request,
    );
  }

  async openMove({ source, settings }: MoveSetup): Promise<void> {
    const { options, setup, stage } = this.#loaded;
    const definition = await loadDefinition(source.folder);
    const { openMove } = await moves.get(definition.name)!.load();
    if (this.#isClosed) throw stopped();
    const from = {
      options: resolveDefined(definition, source, setup.secrets),
      stage: source,
    };
    this.#move = openMove(from, { options, stage }, settings);
  }

  move({ name, request }: MoveRequest): Promise<unknown> {
    return this.#move![name](request as never);
  }

  async exists(): Promise<boolean> {
    const { driver, options, stage } = this.#loaded;
    return await driver.exists?.(options, stage) ?? false;
  }

  async unread(
    sourceId: string,
    signal: AbortSignal,
  ): Promise<Unread | undefined> {
    const { driver, options, stage } = this.#loaded;
    const reads = await this.#opened() as SourceReads;
    const { holdsLog, input } = this.#definition.source!.facts(options, stage);
    if (input?.isLog) {
      const cursor = await reads.lag.storedCursor(sourceId, 0);
      const counted = await driver.unread?.(options, stage, cursor);
      if (counted || holdsLog) return counted;
    }
    const partitions = [...Array(Number(await reads.sharing())).keys()];
    return await reads.lag.measure({ sourceId, partitions }, signal);
  }

  async holds(cursors?: readonly string[]): Promise<string | undefined> {
    const { driver, options, stage, hide } = this.#loaded;
    const held = await driver.holds?.(
      options,
      stage,
      cursors && new Map(cursors.entries()),
    );
    return held && hide(held);
  }

  async pausedLag(cursors: readonly string[]): Promise<Lag | undefined> {
    const { driver, options, stage } = this.#loaded;
    return await driver.pausedLag?.(options, stage, new Map(cursors.entries()));
  }

  async remove(): Promise<string | undefined> {
    const { driver, options, stage, hide } = this.#loaded;
    const warning = await driver.remove?.(options, stage);
    return warning ? hide(warning) : undefined;
  }

  async write(
    request: WriteRequest,
    signal: AbortSignal,
  ): Promise<WriteAnswer> {
    const writer = await this.#opened() as Writer;
    const batch = hasBlocks(request.bytes)
      ? BlockBatch.ofMessage(request.bytes)
      : BatchView.ofRequest(request.bytes);
    batch.isJsonLines = request.isJsonLines ?? false;
    const checkLease = this.#lease.checkOf(request.leaseId);
    if (checkLease) await checkLease();
    // The retry of a call that has timed out may have been written already.
    signal.throwIfAborted();
    const lostAnswer = (cause: LateCause = "lost") =>
      this.#router.notify("lostAnswer", { writeId: request.id, cause });
    const { pulse } = this.#loaded.stage;
    const call = { ...callOf(request, signal), checkLease, lostAnswer, pulse };
    const failures = await writer.write(batch, call).catch(
      (thrown) => {
        if (thrown instanceof ConveyorError) throw thrown;
        return [{
          from: 0,
          to: batch.count,
          error: new Error(messageOf(thrown)),
        }];
      },
    );
    if (failures.length > 0) {
      if (systemClock.monotonicMs() >= call.deadlineMs) lostAnswer();
      return writeResults(batch, failures, this.#loaded.hide);
    }
    const { bytes } = request;
    if (bytes.length < movedBytesMin) return {};
    batch.free();
    return { bytes };
  }

  async open(): Promise<void> {
    await this.#opened();
  }

  async finish(waitMs: number): Promise<void> {
    await (await this.#opened() as Writer).finish?.(waitMs);
  }

  async draft(written: number): Promise<Draft> {
    return await (await this.#opened() as Writer).draft!(written);
  }

  async swap(drafts: readonly Draft[]): Promise<boolean> {
    return await (await this.#opened() as Writer).swap!(drafts);
  }

  async lookUp(
    request: WriteRequest,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const calls = await this.#opened() as LookupCalls;
    // The request has its records in the same field as a batch.
    const batch = new BatchView(request.bytes);
    return await calls.answer(batch, callOf(request, signal));
  }

  async sourceState(): Promise<SourceState> {
    return await (await this.#opened() as SourceReads).state();
  }

  async changedState(
    known: SourceState,
    signal: AbortSignal,
  ): Promise<SourceState> {
    const reads = await this.#opened() as SourceReads;
    return await reads.changedState(this.#loaded.setup.name, known, signal);
  }

  async lag(
    request: LagRequest,
    signal: AbortSignal,
  ): Promise<Lag | undefined> {
    const { lag } = await this.#opened() as SourceReads;
    return await lag.measure(request, signal);
  }

  async renew(secrets: DriverSetup["secrets"]): Promise<void> {
    const { setup } = this.#loaded;
    this.#hideAlso(secrets);
    const reads = await this.#opened() as SourceReads;
    await reads.renew(resolveDefined(this.#definition, setup, secrets));
  }

  async edit(edited: Parameters<DriverCalls["edit"]>[0]): Promise<void> {
    const reads = await this.#opened() as SourceReads;
    const { setup } = this.#loaded;
    await this.load({ ...setup, ...edited });
    this.#hideAlso(setup.secrets);
    const { driver, options, stage } = this.#loaded;
    await reads.edit(await driver.open(options, stage) as Reader | Listener);
  }

  portState(): PortState {
    return this.#reads?.portState ?? "closed";
  }

  dismissSenders(): void {
    this.#reads?.dismissSenders();
  }

  refuseSenders(): void {
    this.#reads?.refuseSenders();
  }

  forgetRetries(): void {
    this.#reads?.retries?.forgetAll();
  }

  forgetSettled(): void {
    this.#reads?.retries?.forgetSettled();
  }

  async read(request: OfRead<ReadRequest>, signal: AbortSignal): Promise<void> {
    await (await this.#opened() as SourceReads).read(request, signal);
  }

  settled({ ranges, wereHeld }: Acks): void {
    for (const each of ranges) this.#reads?.settled(each, wereHeld);
  }

  rewind(read: number): void {
    this.#reads?.rewind(read);
  }

  async endRead(read: EndedRead, leaving: AbortSignal): Promise<void> {
    await this.#reads?.endRead(read, leaving);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#opening?.then((open) => open.close?.(), () => {});
    await this.#inspector?.then((open) => open.close(), () => {});
    await this.#move?.close();
  }

  /** The driver can still quote the secrets of its start. */
  #hideAlso(latest: DriverSetup["secrets"]): void {
    const { secrets, writtenKeys = [] } = this.#loaded.setup;
    this.#hide = secretHider([...secrets, ...latest, ...writtenKeys]);
  }

  #opened(): Promise<Opened> {
    if (this.#isClosed) throw stopped();
    return this.#opening ??= this.#open().catch((error) => {
      this.#opening = undefined;
      // No record is at fault if the driver cannot open.
      throw hasCode(error, Code.Unavailable)
        ? error
        : new ConveyorError(Code.FailedPrecondition, messageOf(error), {
          problem: error?.problem,
        });
    });
  }

  async #open(): Promise<Opened> {
    const { driver, options, stage, setup, hide } = this.#loaded;
    const open = await driver.open(options, stage);
    if ("write" in open) return open;
    if ("find" in open) {
      const { LookupCalls } = await import("./lookup_calls.ts");
      return new LookupCalls(open, setup.lookup!, hide);
    }
    return this.#reads = new SourceReads(open, {
      store: routerCursors(this.#router),
      isAlone: stage.run !== undefined,
      gaps: gapsOf(this.#router),
      log: stage.log,
      types: stage.types,
      places: this.#definition.source?.places,
      hide,
      steadyLag: (steady) => this.#router.notify("steadyLag", steady),
      backlog: new Backlog(setup.backlog),
      // The call fails only if the link is closed, which also aborts all reads.
      admit: (batches) => this.#router.call("admit", batches).catch(() => {}),
      offer: (batches) => this.#router.notify("offer", batches),
    });
  }
}

function callOf(request: WriteRequest, signal: AbortSignal): WriteCall {
  const timeoutMs = Math.ceil(request.timeoutMs * writeTimeoutShare);
  const deadlineMs = systemClock.monotonicMs() + timeoutMs;
  const { hasReplacesBy = false } = request;
  return { signal, timeoutMs, deadlineMs, hasReplacesBy };
}

function stopped(): ConveyorError {
  return new ConveyorError(Code.Unavailable, "The connector was stopped");
}
