/** The driver of one stage in a Worker, from its start to its end. No secret leaves it in a log line or an error. */
import { abortable } from "../../../base/abortable.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import type { LateCause } from "../../../base/gateway.ts";
import { fieldsText, log, withFields } from "../../../base/log.ts";
import { setPortOutage } from "../../../base/port_outages.ts";
import { inTime } from "../../../base/pause.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import { onBeat } from "../../../base/scheduler.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import { withoutSecrets } from "../../../base/problem.ts";
import { optionStyle } from "../../../base/option_words.ts";
import type { Backlog } from "../../../connectors/shared/contract/backlog.ts";
import {
  connectorNamed,
  definitionOf,
  specOf,
} from "../../../connectors/connectors.ts";
import type {
  MirrorFeed,
  StageMemory,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import {
  advanceCursor,
  type CursorStore,
} from "../../../sdk/cursors/cursor_store.ts";
import type { Surroundings } from "./stage_surroundings.ts";
import { Link } from "../worker/link.ts";
import type {
  DriverCalls,
  OfRead,
  RouterCalls,
  SteadyLag,
} from "../worker/worker_calls.ts";
import { cursorTimeoutMs, lastCursorMs } from "../../../sdk/cursors/limits.ts";
import type { Secrets } from "../../../connectors/shared/secrets/secret_references.ts";
import type { CheckedFunctions } from "../../../functions/checked_functions.ts";
import type { FunctionHost } from "../../../functions/hosted_function.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { hiddenMemory } from "../../../connectors/shared/mirror/copy_report.ts";
import type { ConnectorSettings } from "../../../core/topology/types.ts";
import type {
  LocalRead,
  ReadRequest,
  SentBatch,
} from "../../../core/pull/local_source.ts";
import type { Peers } from "../placement/peers.ts";
import {
  type ConnectorWorker,
  type ConnectorWorkers,
  type Crash,
  groupOf,
  type Tenant,
} from "./connector_workers.ts";
import type { ClientTlsOptions } from "../../../core/net/channel_options.ts";
import type { Grants } from "./grants.ts";
import type { LeftOutTracker } from "./left_out_tracker.ts";
import type { ReplicatedGaps } from "./replicated_gaps.ts";
import { requireAllowed } from "./require_allowed.ts";
import { SourceAcks } from "./source_acks.ts";
import type { SourceRequests } from "./source_requests.ts";
import type { ValueCounts } from "./value_counts.ts";
import type { WrittenTargets } from "./written_targets.ts";
import { withAdviceByPhrase } from "../../../base/advice.ts";
import { writtenKeys } from "../../../pipelines/plan/hidden_secrets.ts";
import { areSameSecrets } from "./secrets.ts";
import type { LocalRun } from "./local_run.ts";

/** Time for a connector to close its connections. After it the Worker takes no further stage. */
const connectorCloseMs = 2_000;

/** The router, as far as its connectors need it. */
export interface ConnectorHost
  extends Pick<FunctionHost, "readSecrets">, Partial<Surroundings> {
  readonly nodeId: number;
  readonly dataDir?: string;
  readonly grants: Grants;
  /** The router's own certificate and authority. */
  readonly tls?: ClientTlsOptions | undefined;
  readonly cursors: CursorStore;
  readonly gaps: ReplicatedGaps;
  readonly memoryOf: (stage: StageName) => Required<StageMemory>;
  readonly feedOf?: (stage: StageName) => Required<MirrorFeed>;
  readonly written?: WrittenTargets;
  /** The routers that have the files of a stored stage. */
  readonly homeOf?: (stage: StageName) => readonly number[] | undefined;
  readonly workers: ConnectorWorkers;
  readonly values: ValueCounts;
  readonly leftOutTracker?: LeftOutTracker;
  readonly requests?: SourceRequests;
  /** The time that is left of a lease of this router. */
  readonly leaseLeftMs?: (id: string) => number;
  /** The other routers. Absent for a router without ports. */
  readonly peers?: Peers | undefined;
  /** Set for a router without ports, which opens only the sources of the pipeline `reads`. */
  readonly local?: LocalRun | undefined;
  /** Set for a run, which calls its functions right after their check. */
  readonly checked?: CheckedFunctions | undefined;
}

export type ConnectorStage = StageName & ConnectorSettings;

export interface OpenWrite {
  lostAnswer(cause?: LateCause): void;
  progressed(): void;
}

export class RemoteDriver implements Tenant {
  /** The secrets with which the driver has started. */
  secrets: Secrets;
  /** The secrets that a listener uses. Undefined after a renewal that may have changed only some. */
  #renewed: Secrets | undefined;
  #writtenKeys: ReturnType<typeof writtenKeys>;
  #hide: (text: string) => string;
  /** By the id of the request. */
  readonly openWrites: PassingMap<number, OpenWrite> = new PassingMap();
  readonly pool: string | undefined;
  steadyLag: SteadyLag | undefined;
  readonly #worker: ConnectorWorker;
  readonly #backlog: Backlog;
  readonly #name: string;
  readonly #leftOutTracker: LeftOutTracker | undefined;
  readonly #link: Link<RouterCalls, DriverCalls>;
  readonly #explain: (message: string, code: Code) => string;
  readonly #loaded: Promise<void>;
  #isLoaded = false;
  readonly crashed: (crash: Crash) => void;
  /** The receivers of the open reads, by their numbers. */
  readonly #reads: Map<number, (batch: SentBatch) => Promise<void>> = new Map();
  #lastRead = 0;
  /** Resolves when the offered batches are in the flow. */
  #offered: Promise<void> | undefined;
  readonly #acks: SourceAcks = new SourceAcks(
    (acks) => this.#link.notify("settled", acks),
    onBeat(),
  );
  #closed: Promise<void> | undefined;
  #endedBy: ConveyorError | undefined;

  /** Throws if the options are invalid, or need something that is not granted. */
  constructor(
    stage: ConnectorStage & { readonly startsProcesses?: true },
    secrets: Secrets,
    host: ConnectorHost,
    group: string,
    onCrash: (error: ConveyorError, crash: Crash) => void,
  ) {
    const { nodeId, grants, cursors, gaps, memoryOf, workers, values } = host;
    const name = hostedName(stage.pipelineId, stage.stageId);
    this.#writtenKeys = writtenKeys(stage);
    this.#hide = secretHider([...secrets, ...this.#writtenKeys]);
    const hide = (text: string) => this.#hide(text);
    const { explanations } = connectorNamed(stage.name) ?? {};
    // The error for an invalid record can quote that record in any form.
    this.#explain = (message, code) =>
      code === Code.InvalidArgument
        ? hide(message)
        : withAdviceByPhrase(hide(message), explanations);
    this.secrets = secrets;
    this.#renewed = secrets;
    this.#name = name;
    this.#leftOutTracker = host.leftOutTracker;
    try {
      this.pool = requireAllowed(stage, secrets, host).pool;
    } catch (error) {
      throw this.#hidden(error);
    }
    this.crashed = (crash) => {
      if (this.#endedBy) return;
      for (const write of this.openWrites.values()) write.lostAnswer();
      const who = crash.isShared
        ? `A thread that several ${stage.name} stages share`
        : `Connector ${stage.name}`;
      const shown = { ...crash, reason: hide(crash.reason) };
      onCrash(this.#end(`${who} crashed: ${shown.reason}`, shown), shown);
    };
    // After a crash `group` splits the stages, which these must not be.
    const { startsProcesses } = stage;
    const spec = {
      ...specOf(stage)!,
      ...startsProcesses && { startsProcesses },
    };
    this.#worker = workers.choose(
      spec.oneWorker ? groupOf(stage, spec) : group,
      spec,
      this.pool,
    );
    const memory = memoryOf(stage);
    this.#link = new Link<RouterCalls, DriverCalls>(this.#worker.add(this), {
      log: (lines) => {
        for (const line of lines) {
          const { leftOutData, port, ...problem } = line.problem ?? {};
          if (port) setPortOutage(this, port.outage && hide(port.outage));
          const { fields } = withFields(line, (it) => hide(`${it}`));
          log[line.level](
            hide(line.message),
            { stage: name, ...fields },
            withoutSecrets({ ...problem, stage: stage.stageId }, hide),
          );
          // The last notes of an edited stage must not count for its new version.
          if (!leftOutData || this.isEnding) continue;
          host.leftOutTracker?.note(
            this,
            stage,
            leftOutData,
            fieldsText(fields).trim(),
          );
        }
      },
      countValues: ({ kind, count }) => values.add(stage, kind, count),
      reportRequests: (report) => host.requests?.add(stage, report),
      steadyLag: (steady) => this.steadyLag = steady,
      leaseLeftMs: (id) => host.leaseLeftMs?.(id) ?? 0,
      lostAnswer: ({ writeId, cause }) =>
        this.openWrites.get(writeId)?.lostAnswer(cause),
      progressed: () => {
        for (const write of this.openWrites.values()) write.progressed();
      },
      outputClosed: () => host.local!.run.outputClosed(),
      awsKeys: (login) => host.local!.run.awsKeys(login),
      expects: (count) => void host.local!.expected.set(stage.stageId, count),
      wrote: (table) => {
        const { written } = host.local!, { stageId } = stage;
        const key = JSON.stringify([stageId, table.schema, table.name]);
        const rows = table.rows + (written.get(key)?.rows ?? 0);
        written.set(key, { ...table, stageId, rows });
      },
      loadCursor: (partition) => cursors.load(name, partition),
      rewound: ({ partition, ...saved }) =>
        cursors.rewound!(name, partition, saved),
      epoch: (partition) => cursors.epoch(name, partition),
      restoredAt: () => cursors.restoredAt!(),
      saveCursor: (saved) => cursors.save(name, saved.partition, saved),
      advanceCursors: (all) => {
        this.#acks.cursorSaved();
        return Promise.all(
          all.map((saved) =>
            advanceCursor(cursors, name, saved.partition, saved).catch(
              (error) => {
                const { code, message } = asConveyorError(error);
                return { code, message };
              },
            )
          ),
        );
      },
      keepGap: (
        { partition, id, what, wayOut = "", onGap, isLikeRemoval = false },
      ) =>
        gaps.keep(stage, partition, {
          id,
          isLikeRemoval,
          what: hide(what),
          wayOut: hide(wayOut),
          onGap: onGap ?? specOf(stage)!.onGap ?? "continue",
        }),
      loadText: (name) => memory.load(name),
      changedText: ({ name, known }, signal) =>
        memory.changed(name, known, signal),
      saveText: ({ name, text }) =>
        memory.save(name, hiddenMemory(name, text, hide)),
      passGaps: (partition, signal) => gaps.pass(stage, partition, signal),
      recopyFeed: (wanted) => host.feedOf!(stage).recopy(wanted),
      isFeedDirect: () => host.feedOf!(stage).isDirect(),
      firstTables: () => host.feedOf!(stage).firstTables(),
      typeRules: () => host.feedOf!(stage).typeRules(),
      sinksBehind: () => ({
        ...host.sinksBehind!(stage),
        appending: host.local?.appending.get(stage.stageId),
      }),
      keyOrigins: () => host.keyOrigins!(stage),
      feeders: () => host.feeders?.(stage) ?? "senders",
      awaitsTypes: () => host.awaitsTypes?.(stage) ?? false,
      newTableRefusal: () => host.written?.refusal(stage),
      admit: (batches) => {
        this.#acks.release();
        return this.#admit(batches);
      },
      offer: (batches) => {
        this.#acks.offered();
        this.#offered = this.#admit(batches).catch(() => {});
      },
    });
    const { dirs, privatePaths } = grants;
    const paths = { dirs, privatePaths, dataDir: host.dataDir };
    const folder = definitionOf(stage.name)!.name;
    const run = host.local &&
      { runId: host.local.run.id, optionStyle: optionStyle() };
    const { counts: backlog } = this.#backlog = workers.openBacklog();
    const setup = {
      ...stage,
      folder,
      nodeId,
      secrets,
      writtenKeys: this.#writtenKeys,
      ...paths,
      ...run,
      backlog,
    };
    this.#loaded = this.#link.call("load", setup)
      .then(() => {
        this.#isLoaded = this.#worker.hasLoaded = true;
      })
      .catch((error) => {
        // A Worker remembers a failed import, so only a new one can try again.
        this.#worker.retire();
        const reason = `cannot load it: ${error.message}`;
        const problem = { kind: "not_loaded" } as const;
        this.crashed({ reason, group, isShared: false, problem });
      });
  }

  get isEnding(): boolean {
    return this.#closed !== undefined || this.#endedBy !== undefined;
  }

  get pings(): ConnectorWorker["pings"] {
    return this.#worker.pings;
  }

  readonly call: Link<RouterCalls, DriverCalls>["call"] = async (
    name,
    request,
    signal,
  ): Promise<never> => {
    try {
      if (!this.#isLoaded || signal?.aborted) {
        await (signal ? abortable(this.#loaded, signal) : this.#loaded);
      }
      // The lag and the last cursor depend on all acks so far.
      this.#acks.release();
      const answer = await this.#link.call(name, request, signal);
      if (name === "write") this.#leftOutTracker?.passed(this.#name);
      return answer as never;
    } catch (error) {
      throw this.#hidden(error);
    }
  };

  read(
    request: ReadRequest,
    admit: (batch: SentBatch) => Promise<void>,
    signal: AbortSignal,
  ): LocalRead {
    const read = ++this.#lastRead;
    this.#reads.set(read, admit);
    return {
      ended: this.call("read", { ...request, read }, signal),
      settle: (ranges) => this.#acks.add({ ...ranges, read }),
      rewind: () => this.#link.notify("rewind", read),
      close: async (closing) => {
        this.#reads.delete(read);
        // The pull lasts meanwhile, so this router keeps the partition. With `closing`, the call might not be sent.
        const leaving = new AbortController();
        const { partition } = request;
        const ended = this.call("endRead", { read, partition }, leaving.signal);
        const stored = abortable(ended, closing).catch(() => {});
        await inTime(2 * cursorTimeoutMs + lastCursorMs, stored);
        leaving.abort();
      },
    };
  }

  /** Gives a listener these secrets. Resolves with false if it has them already. */
  async renew(secrets: Secrets, signal: AbortSignal): Promise<boolean> {
    if (this.#renewed && areSameSecrets(secrets, this.#renewed)) return false;
    this.#hide = secretHider([
      ...this.secrets,
      ...secrets,
      ...this.#writtenKeys,
    ]);
    this.#renewed = undefined;
    await this.call("renew", secrets, signal);
    this.#renewed = secrets;
    return true;
  }

  /** Gives a source the options of its edited stage. The caller has checked their grants. */
  async edit(stage: ConnectorStage, secrets: Secrets): Promise<void> {
    const keys = writtenKeys(stage);
    this.#writtenKeys = keys;
    this.#hide = secretHider([...this.secrets, ...secrets, ...keys]);
    this.secrets = secrets;
    this.#renewed = secrets;
    this.#leftOutTracker?.remove(this);
    const { options } = stage;
    await this.call("edit", { options, secrets, writtenKeys: keys });
  }

  endIfBlocked(): Promise<void> {
    return this.#worker.endIfBlocked(() => this.#link.call("ping", undefined));
  }

  /** Gives the driver a moment to close its connections, then leaves the Worker. Idempotent. */
  close(): Promise<void> {
    return this.#closed ??= this.#close();
  }

  async #admit(batches: readonly OfRead<SentBatch>[]): Promise<void> {
    this.#leftOutTracker?.passed(this.#name);
    await this.#offered;
    await Promise.all(
      batches.map((batch, at, { length }) =>
        this.#reads.get(batch.read)?.({ ...batch, hasNext: at + 1 < length })
      ),
    );
  }

  async #close(): Promise<void> {
    const closed = this.call("close", undefined).then(() => true, () => false);
    if (!await inTime(connectorCloseMs, closed)) {
      // The driver can still hold something, which only the end of its Worker frees.
      this.#worker.retire();
      void this.endIfBlocked();
    }
    this.#end("The connector was stopped");
  }

  #end(reason: string, { problem }: Partial<Crash> = {}): ConveyorError {
    this.#endedBy ??= new ConveyorError(Code.Unavailable, reason, { problem });
    this.#link.close(this.#endedBy);
    this.#backlog.close();
    setPortOutage(this);
    this.#leftOutTracker?.remove(this);
    this.#acks.release();
    this.#worker.remove(this);
    return this.#endedBy;
  }

  #hidden(thrown: unknown): ConveyorError {
    const error = asConveyorError(thrown);
    const { code, message, retryDelayMs, related, problem } = error;
    const explain = (text: string) => this.#explain(text, code);
    return new ConveyorError(code, explain(message), {
      retryDelayMs,
      related,
      problem: problem && withoutSecrets(problem, explain),
    });
  }
}
