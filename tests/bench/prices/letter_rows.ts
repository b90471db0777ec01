/** Dead letters, which a sink makes by refusing each record. */
import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  DeadLetterClient,
  ReplayStatus,
  SourceClient,
} from "@conveyor/grpc";
import type { Cell } from "./cell.ts";
import type { Work } from "./measure.ts";

const refusal = new ConveyorError(Code.InvalidArgument, "no such customer");

interface Store {
  readonly letters: DeadLetterClient;
  readonly selection: { readonly pipelineId: string };
  make(count: number): Promise<unknown>;
}

async function storeOf(cell: Cell): Promise<Store> {
  const { id, router: { url }, orders } = cell;
  await cell.apply(await cell.line());
  const source = cell.use(await SourceClient.connect(url, id));
  cell.refusal = refusal;
  return {
    letters: cell.use(await DeadLetterClient.connect(url)),
    selection: { pipelineId: id },
    make: (count) => source.push(orders.records(count)),
  };
}

/** A store whose dead letters each step reads again. */
async function stocked(cell: Cell): Promise<Store & { count: number }> {
  const store = await storeOf(cell);
  const count = cell.orders.bytes > 1_000 ? 500 : 2_000;
  await store.make(count);
  return { ...store, count };
}

export async function makeLetters(cell: Cell): Promise<Work> {
  const { letters, selection, make } = await storeOf(cell);
  let pageToken = "";
  return {
    ...cell.steps(() => make(cell.batch)),
    async check() {
      for await (const letter of letters.list(selection, { pageToken })) {
        cell.orders.arriveAs(letter.record!.payload);
        pageToken = letter.deadLetterId;
      }
      cell.orders.check();
    },
  };
}

/** A batch is a page. */
export async function listLetters(cell: Cell): Promise<Work> {
  const { letters, selection, count } = await stocked(cell);
  const { batch: pageSize, orders } = cell;
  let pageToken = "", listed = 0;
  const work = cell.steps(async () => {
    const page = letters.list(selection, { pageSize, pageToken });
    let bytes = 0;
    for await (const { record, deadLetterId } of page) {
      bytes += record!.payload.length;
      pageToken = ++listed % count === 0 ? "" : deadLetterId;
    }
    assertEquals(bytes, pageSize * orders.bytes);
  });
  return { ...work, check() {} };
}

export async function searchLetters(cell: Cell): Promise<Work> {
  const { letters, selection, count } = await stocked(cell);
  const search = `"id":${cell.orders.json().id - 1}`;
  const work = cell.steps(async () => {
    assertEquals((await letters.stats({ ...selection, search })).count, 1n);
  });
  return { ...work, records: count, check() {} };
}

export async function replayLetters(cell: Cell): Promise<Work> {
  const { letters, selection, make } = await storeOf(cell);
  const ids: string[] = [];
  const work = cell.steps(async () => {
    const deadLetterIds = ids.splice(0, cell.batch);
    for await (const { status } of letters.replay({ deadLetterIds })) {
      assertEquals(status, ReplayStatus.Settled);
    }
  });
  return {
    ...work,
    async prepare(steps) {
      cell.refusal = refusal;
      await make(steps * cell.batch);
      cell.refusal = undefined;
      for await (const { deadLetterId } of letters.list(selection)) {
        ids.push(deadLetterId);
      }
    },
  };
}
