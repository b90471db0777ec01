/**
 * Standard methods that Node.js 20 lacks, as plain functions. The objects have the names of TypeScript's
 * interfaces, and each function takes the receiver first. They cover the arguments that our code passes.
 */
import { Buffer } from "node:buffer";

type Callback<Item, Result = unknown> = (item: Item, index: number) => Result;

function* map<Item, Result>(
  items: Iterable<Item>,
  change: Callback<Item, Result>,
): Generator<Result> {
  let index = 0;
  for (const item of items) yield change(item, index++);
}

function* filter<Item>(
  items: Iterable<Item>,
  test: Callback<Item>,
): Generator<Item> {
  let index = 0;
  for (const item of items) if (test(item, index++)) yield item;
}

function* take<Item>(items: Iterable<Item>, count: number): Generator<Item> {
  if (count === 0) return;
  for (const item of items) {
    yield item;
    if (--count === 0) return;
  }
}

function some<Item>(items: Iterable<Item>, test: Callback<Item>): boolean {
  let index = 0;
  for (const item of items) if (test(item, index++)) return true;
  return false;
}

function every<Item>(items: Iterable<Item>, test: Callback<Item>): boolean {
  return !some(items, (item, index) => !test(item, index));
}

function toArray<Item>(items: Iterable<Item>): Item[] {
  return [...items];
}

function withResolvers<Value>(): PromiseWithResolvers<Value> {
  let resolve!: PromiseWithResolvers<Value>["resolve"];
  let reject!: PromiseWithResolvers<Value>["reject"];
  const promise = new Promise<Value>((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
}

function groupBy<Key, Item>(
  _: MapConstructor,
  items: Iterable<Item>,
  keyOf: Callback<Item, Key>,
): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return groups;
}

async function fromAsync<Item>(
  _: ArrayConstructor,
  items: Iterable<Item> | AsyncIterable<Item>,
): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}

function fromBase64(_: Uint8ArrayConstructor, text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, "base64"));
}

function transfer(
  buffer: ArrayBuffer,
  length = buffer.byteLength,
): ArrayBuffer {
  // Only the runtime's own method frees the memory at once.
  if (buffer.transfer) return buffer.transfer(length);
  const moved = structuredClone(buffer, { transfer: [buffer] });
  if (length === moved.byteLength) return moved;
  const resized = new Uint8Array(length);
  resized.set(new Uint8Array(moved).subarray(0, length));
  return resized.buffer;
}

export const ponyfills = {
  ArrayBuffer: { transfer },
  ArrayConstructor: { fromAsync },
  IteratorObject: { every, filter, map, some, take, toArray },
  MapConstructor: { groupBy },
  PromiseConstructor: { withResolvers },
  Uint8ArrayConstructor: { fromBase64 },
};
