/** The loads of way_back_test.ts. Each sends the numbers from 1 on, and checks its target. */
import { setTimeout } from "node:timers/promises";
import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError, type SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { chain } from "../fixtures/releases/pipelines.ts";
import { said } from "../fixtures/releases/watching.ts";
import type { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";
import type { PostgresServer } from "../fixtures/servers/postgres.ts";

const roundNumbers = 20;
const pauseMs = 300;

export interface Load {
  /** The highest number of the rounds that have ended. */
  readonly sent: number;
  /** Waits until a round that begins from now on has ended. */
  pass(): Promise<void>;
  /** Ends the load after its present round. */
  stop(): Promise<void>;
}

/** Sends rounds until it is stopped or `send` fails. The next `pass` or `stop` throws that failure. */
export function startLoad(send: (numbers: number[]) => Promise<unknown>): Load {
  let sent = 0, isOver = false;
  const running = (async () => {
    while (!isOver) {
      await send(Array.from({ length: roundNumbers }, (_, i) => sent + i + 1));
      sent += roundNumbers;
      await setTimeout(pauseMs);
    }
  })();
  running.catch(() => isOver = true);
  return {
    get sent() {
      return sent;
    },
    async pass() {
      const wanted = sent + 2 * roundNumbers;
      await until(() => isOver || sent >= wanted);
      if (isOver) await running;
    },
    stop() {
      isOver = true;
      return running;
    },
  };
}

export function pushFresh(source: SourceClient): Load {
  return startLoad((numbers) => source.push(numbers.map((json) => ({ json }))));
}

export function pushLog(source: SourceClient): Load {
  return startLoad((numbers) =>
    source.push(
      numbers.map((json) => ({ id: { sequenceNumber: BigInt(json) }, json })),
    )
  );
}

/** A sink that drops repeats. So a key that is used again loses a number, and a changed key doubles one. */
export class NumberSink {
  readonly #numbersByKey = new Map<string, number>();
  /** The last number of each round becomes a dead letter if it is above this. */
  refusesAbove = Infinity;

  async serve(stack: AsyncDisposableStack): Promise<string> {
    const service = await serveSink(
      {
        capacity: () => ({ exactlyOnce: true }),
        write: ({ id, json }) => {
          if (json > this.refusesAbove && json % roundNumbers === 0) {
            throw new ConveyorError(Code.InvalidArgument, `${json} is refused`);
          }
          this.#numbersByKey.getOrInsert(`${id!.idempotencyKey}`, json);
        },
      },
      { address: "127.0.0.1:0", signals: false },
    );
    return stack.use(service).url;
  }

  /** The numbers up to `last` that the sink lacks, or has more than once. */
  wrongUpTo(last: number): number[] {
    const found = Map.groupBy(this.#numbersByKey.values(), (n) => n);
    return Array.from({ length: last }, (_, i) => i + 1).filter((n) =>
      found.get(n)?.length !== 1
    );
  }
}

/** The pipeline `mirror` of the table `numbers`. */
export interface NumberMirror {
  insert(numbers: number[]): Promise<unknown>;
  untilRows(rows: number): Promise<void>;
  assertEqual(rows: number): Promise<void>;
}

export async function startMirror(
  routers: RouterCluster,
  { sql, url }: PostgresServer,
): Promise<NumberMirror> {
  await sql`create table numbers (n int primary key)`;
  await routers.apply(JSON.stringify(chain("mirror", {
    read: {
      connector: {
        postgres: { url, tables: ["numbers"], existing_rows: true },
      },
    },
    out: {
      connector: { postgres: { url, mirror: true, table: "copied.{{table}}" } },
    },
  })));
  // The mirror creates its table after its start.
  const count = (): Promise<number> =>
    sql`select count(*)::int from copied.numbers join public.numbers using (n)`
      .then(([row]) => row!.count, () => -1);
  const untilRows = (rows: number) =>
    until(async () => await count() >= rows, { progress: count });
  return {
    insert: (numbers) =>
      sql`insert into numbers ${sql(numbers.map((n) => ({ n })))}`,
    untilRows,
    async assertEqual(rows) {
      await untilRows(rows);
      assertEquals(await count(), rows);
      assertMatch(
        await said(routers, "verify", "mirror"),
        new RegExp(`numbers +${rows} +0 +0 +0 +0`),
      );
    },
  };
}
