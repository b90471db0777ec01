// deno-lint-ignore-file no-console -- it reports on the console
/**
 * What 10,000 services with a heartbeat every 5 s cost the leader over real sockets, and how fast 1,000
 * watchers learn of a change meanwhile. The floor is plain grpc-js that answers the same messages on as
 * many streams at the same time, so other load on the machine affects both.
 *
 * Exits with 1 if in each of five rounds a heartbeat takes more CPU time than the limit allows, as a
 * multiple of the floor, or a change takes longer than 250 ms at p99. One good round is enough, because
 * other load can only make rounds worse. It also fails if a heartbeat is refused or writes a log entry.
 *
 * `deno task bench registry`
 */
import { ClusterClient } from "../../clients/cluster_client.ts";
import { Child } from "../fixtures/process/child.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { percentile } from "./load.ts";
import { rssMaxOf } from "./process_usage.ts";
import { type HeartbeatCost, Hearts } from "./registry/hearts.ts";
import { Watchers, watchers } from "./registry/watchers.ts";

/** CPU time of the router, as a multiple of the floor. */
const ratioMax = 2.5;
const p99MsMax = 250;
/** The time that the processes need for compilation. */
const warmUpMs = 20_000;
const measuredMs = 10_000;
const changes = 20;
const rounds = 5;

/** True if one round reaches the goal. No further round runs after it. */
async function someRound(reaches: () => Promise<boolean>): Promise<boolean> {
  for (let round = 0; round < rounds; round++) {
    if (await reaches()) return true;
  }
  return false;
}

/** A process, and the services that send heartbeats to it. */
interface Subject {
  readonly pid: number;
  readonly hearts: Hearts;
}

/** True if heartbeats are within the limits. `entries` counts log entries. */
async function heartbeats(
  router: Subject,
  floor: Subject,
  entries: () => Promise<number>,
): Promise<boolean> {
  await new Promise((resolve) => setTimeout(resolve, warmUpMs));
  const entriesBefore = await entries();
  const cheap = await someRound(async () => {
    const [routed, passed] = await Promise.all([
      router.hearts.cost(router.pid, measuredMs),
      floor.hearts.cost(floor.pid, measuredMs),
    ]);
    console.log(`router: ${shown(routed, router.pid)} (bar 10 % of a core)`);
    console.log(`floor: ${shown(passed, floor.pid)}`);
    const ratio = routed.us / passed.us;
    console.log(
      `router CPU / floor CPU: ${ratio.toFixed(2)} (bar ${ratioMax})`,
    );
    return ratio <= ratioMax && routed.rate >= 0.95 * passed.rate;
  });
  const logged = await entries() - entriesBefore;
  const { refused } = router.hearts;
  console.log(`${refused} refused, ${logged} log entries (bars 0)`);
  return cheap && refused === 0 && logged === 0;
}

function shown({ share, rate, us }: HeartbeatCost, pid: number): string {
  return `${(100 * share).toFixed(1)} % of a core, ` +
    `${Math.round(rate)} heartbeats/s, ${us.toFixed(1)} µs each, ` +
    `${rssMaxOf(pid) >> 20} MB at most`;
}

/** True if changes reach the watchers in time. */
async function changesArrive(url: string): Promise<boolean> {
  await using all = await Watchers.start(url);
  return await someRound(async () => {
    const delaysMs = await all.delaysMs(changes);
    const ms = (part: number) => Math.round(percentile(delaysMs, part));
    console.log(
      `a change to ${watchers} watchers, ${changes} times: ` +
        `p50 ${ms(0.5)} ms, p99 ${ms(0.99)} ms (bar ${p99MsMax}), ` +
        `max ${ms(1)} ms`,
    );
    return ms(0.99) <= p99MsMax;
  });
}

async function measure(): Promise<boolean> {
  await using open = new AsyncDisposableStack();
  const dataDir = await Deno.makeTempDir();
  open.defer(() => Deno.remove(dataDir, { recursive: true }));
  const router = open.use(
    new ServerProcess([
      ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
      ...["--data-dir", dataDir],
    ]),
  );
  const url = await router.url();
  const cluster = open.use(await ClusterClient.connect(url));
  const entries = async () => Number((await cluster.status()).commitIndex);
  const floor = open.use(
    new Child(new URL("registry/heartbeat_floor.ts", import.meta.url)),
  );
  // The router is last, because it closes connections of clients that are too busy to answer its pings.
  const floorHearts = await Hearts.start(await floor.line(), {
    register: false,
  });
  const hearts = open.use(await Hearts.start(url));
  const cheap = await heartbeats(
    { pid: router.pid, hearts },
    { pid: floor.pid, hearts: floorHearts },
    entries,
  );
  await floorHearts[Symbol.asyncDispose]();
  const quick = await changesArrive(url);
  return cheap && quick;
}

/** Measures once more if streams ended, because this process was too busy to keep them. */
async function measureTwiceAtMost(): Promise<boolean> {
  try {
    return await measure();
  } catch (error) {
    console.log(`${error}; once more`);
    return await measure();
  }
}

if (import.meta.main && !await measureTwiceAtMost()) Deno.exit(1);
