/** Runs a subject between a source and its services, each in its own process. */
import { basename } from "node:path";
import { assert, assertEquals } from "@std/assert";
import { isListening } from "../../connectors/servers/server_program.ts";
import { Child } from "../../fixtures/process/child.ts";
import { until } from "../../fixtures/time/until.ts";
import { cpuMsOf, rssMaxOf } from "../process_usage.ts";
import type { Shape } from "./shapes.ts";
import { local, siteOf, sourceId, type Subject, token } from "./site.ts";

/** CPU time and memory are those of the subject alone. */
export interface Figures {
  readonly records: number;
  readonly perSecond: number;
  readonly cpuUs: number;
  /** From a push to the ack of its last record. */
  readonly p50Ms: number;
  readonly peakMib: number;
}

export interface Rig extends AsyncDisposable {
  /** The subject's process. */
  readonly pid: number;
  /** Pushes for this time, and waits for all acks. Throws unless each sink has exactly its acked records. */
  push(seconds: number): Promise<Figures>;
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
  readonly p50Ms: number;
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
  async function checkSinks(due: Tallies): Promise<void> {
    const stored: Tallies = JSON.parse(await sink.ask("count"));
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
      const acked: SourceReport = JSON.parse(await source.ask(`${seconds}s`));
      const cpuMs = cpuMsOf(pid) - beforeMs;
      await checkSinks(acked.due);
      const { records } = acked.due[0];
      return {
        records,
        perSecond: records / acked.seconds,
        cpuUs: 1_000 * cpuMs / records,
        p50Ms: acked.p50Ms,
        peakMib: rssMaxOf(pid) / 2 ** 20,
      };
    },
    async stall(stalls) {
      mayRepeat = true;
      await sink.ask(stalls ? "stall" : "go on");
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
