/** Runs a subject between a source and its services, each in its own process. */
import { basename } from "node:path";
import { assert, assertEquals } from "@std/assert";
import { isListening } from "../../fixtures/servers/server_program.ts";
import { Child } from "../../fixtures/process/child.ts";
import { until } from "../../fixtures/time/until.ts";
import { percentile } from "../load.ts";
import { cpuMsOf, rssMaxOf } from "../process_usage.ts";
import { pushesPerSecond, type Shape } from "./shapes.ts";
import { local, siteOf, sourceId, type Subject, token } from "./site.ts";

/** Figures at the top rate. CPU time and memory are those of the subject alone. */
export interface Figures {
  readonly records: number;
  readonly perSecond: number;
  readonly cpuUs: number;
  readonly peakMib: number;
}

/** Times at the fixed rate, from a push's planned time to the ack of its last record. */
export interface Latency {
  readonly p50Ms: number;
  readonly p999Ms: number;
}

export interface Rig extends AsyncDisposable {
  /** The subject's process. */
  readonly pid: number;
  /** Pushes for this time, and waits for all acks. Throws unless each sink has exactly its acked records. */
  push(seconds: number): Promise<Figures>;
  /** Sends this many pushes at the fixed rate, and checks the sinks as `push` does. */
  pace(pushes: number): Promise<Latency>;
  /** Makes the sinks stop answering, or continue. Calls can then time out, so records may arrive twice. */
  stall(stalls: boolean): Promise<void>;
}

/** A count of records, and the sum of their numbers. */
interface Tally {
  readonly records: number;
  readonly sum: string;
}

type Tallies = readonly [all: Tally, eu: Tally, us: Tally];

interface SourceReport {
  /** The acked records that each sink must have. */
  readonly due: Tallies;
  readonly seconds: number;
  /** Only at the fixed rate. */
  readonly latenciesMs?: readonly number[];
}

/** `peer` is the path of the Go program. */
export async function startRig(
  peer: string,
  subject: Subject,
  shape: Shape,
): Promise<Rig> {
  await using starting = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  starting.defer(() => Deno.remove(folder, { recursive: true }));
  const site = await siteOf(shape, folder);
  const otlp = subject.speaksOtlp;

  async function startPeer(role: string, addresses: object): Promise<Child> {
    const settings = {
      ...shape,
      ...site.tls,
      ...addresses,
      otlp,
      sourceId,
      token,
    };
    const child = starting.use(
      new Child([peer, role, JSON.stringify(settings)]),
    );
    await child.line();
    return child;
  }

  const sink = await startPeer("sink", { listen: site.sinks.map(local) });
  if (shape.service) {
    await startPeer("service", {
      listen: [local(site.service)],
      target: local(site.second),
    });
  }
  const { pid } = starting.use(new Child(subject.prepare(shape, site)));
  await until(() => isListening(site.entry));
  assertEquals(
    basename(Deno.readLinkSync(`/proc/${pid}/exe`)),
    subject.executable,
    "the bench would measure a launcher",
  );
  const source = await startPeer("source", { target: local(site.entry) });

  let mayRepeat = false;
  async function send(load: object): Promise<SourceReport> {
    return JSON.parse(await source.ask(JSON.stringify(load)));
  }

  /** Behind a buffer, records arrive after their acks. So this waits until the first sink has `least`. */
  async function countSinks(least: number): Promise<Tallies> {
    const all: Tallies[] = [];
    const recordsAt = (at: number) =>
      all.reduce((sum, each) => sum + each[at]!.records, 0);
    await until(async () => {
      all.push(JSON.parse(await sink.ask("count")));
      return recordsAt(0) >= least;
    }, { pollMs: 5, progress: () => recordsAt(0) });
    const tallyAt = (at: number): Tally => {
      const sum = all.reduce((sum, each) => sum + BigInt(each[at]!.sum), 0n);
      return { records: recordsAt(at), sum: `${BigInt.asUintN(64, sum)}` };
    };
    return [tallyAt(0), tallyAt(1), tallyAt(2)];
  }

  async function checkSinks(due: Tallies): Promise<void> {
    const stored = await countSinks(shape.isBuffered ? due[0].records : 0);
    if (mayRepeat) {
      const hasAll = due.every((it, at) => stored[at]!.records >= it.records);
      assert(hasAll, "records are lost");
    } else assertEquals(stored, due, "the sinks differ from what was acked");
  }

  const running = starting.move();
  return {
    pid,
    async push(seconds) {
      const beforeMs = cpuMsOf(pid);
      const acked = await send({ batch: shape.batch, seconds });
      const ackedMs = performance.now();
      await checkSinks(acked.due);
      const cpuMs = cpuMsOf(pid) - beforeMs;
      const lateMs = shape.isBuffered ? performance.now() - ackedMs : 0;
      const { records } = acked.due[0];
      return {
        records,
        perSecond: records / (acked.seconds + lateMs / 1_000),
        cpuUs: 1_000 * cpuMs / records,
        peakMib: rssMaxOf(pid) / 2 ** 20,
      };
    },
    async pace(pushes) {
      const { due, latenciesMs } = await send({
        batch: shape.pacedBatch,
        pushes,
        perSecond: pushesPerSecond,
      });
      await checkSinks(due);
      const sorted = latenciesMs!.toSorted((a, b) => a - b);
      return {
        p50Ms: percentile(sorted, 0.5),
        p999Ms: percentile(sorted, 0.999),
      };
    },
    async stall(stalls) {
      mayRepeat = true;
      await sink.ask(stalls ? "stall" : "go on");
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
