/** The kinds of sources. Each one makes single attempts, and marks the orders that were acked. */
import { EventEmitter, once } from "node:events";
import { appendFileSync, writeFileSync } from "node:fs";
import { AckStatus, type RecordInit, SourceClient } from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { outcomesIn } from "../../../clients/push_error.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { pushService } from "../../../proto/services.ts";
import { on } from "../../fixtures/routers/chains.ts";
import type { Order, Row } from "./orders.ts";
import type { SourceName } from "./plan.ts";
import { onFreePort } from "./services.ts";

export interface Feed {
  /** The fields of the source stage. Each edition has other options. */
  stage(edition: number): object;
  attempt(orders: readonly Order[], signal: AbortSignal): Promise<void>;
}

export interface FeedParts {
  /** The name of the line, and of its source. */
  readonly name: string;
  /** The routers, or the sidecar. */
  readonly urls: readonly string[];
  /** The index of the URL to use now. It changes only when that process ends. */
  readonly door: () => number;
  readonly isAtSidecar: boolean;
  /** The line's address for webhooks at each router. */
  readonly hooks: readonly string[];
  readonly folder: string;
  /** All orders so far. */
  readonly orders: readonly Order[];
  readonly stack: AsyncDisposableStack;
}

type Opener = (parts: FeedParts) => Feed | Promise<Feed>;

const encoder = new TextEncoder();
/** A producer that gives up a busy router would send its open records again, with an unknown outcome. */
const patient = { keepaliveTimeoutMs: 600_000, connectTimeoutMs: 120_000 };
const oneAttempt = { retry: { maxAttempts: 1 } };

export const feeds: Readonly<Record<SourceName, Opener>> = {
  events: (parts) => clientFeed(parts, () => ({})),
  keyed: (parts) =>
    clientFeed(
      parts,
      (row) => ({ id: { idempotencyKey: encoder.encode(keyOf(row)) } }),
    ),
  log: (parts) =>
    clientFeed(parts, ({ n }) => ({ id: { sequenceNumber: BigInt(n) } }), {
      replays: true,
    }),
  calls: callFeed,
  numbers: numberFeed,
  pulled: pulledFeed,
  polled: polledFeed,
  file: fileFeed,
  webhook: webhookFeed,
};

function keyOf({ ticket }: Row): string {
  return `order-${ticket}`;
}

function contentOf(row: Row): { key: Uint8Array; payload: Uint8Array } {
  const payload = encoder.encode(JSON.stringify(row));
  return { key: encoder.encode(row.key), payload };
}

function linesOf(orders: readonly Order[]): string {
  return orders.map(({ row }) => `${JSON.stringify(row)}\n`).join("");
}

async function clientFeed(
  { name, urls, door, isAtSidecar, stack }: FeedParts,
  idOf: (row: Row) => RecordInit,
  traits: { readonly replays?: boolean } = {},
): Promise<Feed> {
  const options = { ...patient, ...traits };
  const client = stack.use(
    await (isAtSidecar
      ? SourceClient.connectToSidecar(urls[0]!, name, options)
      : SourceClient.connect(
        [...urls.slice(door()), ...urls.slice(0, door())],
        name,
        options,
      )),
  );
  /** A rejected record comes back with the idempotency key that the client has drawn. */
  const rejected = new Map<Order, RecordInit>();
  return {
    stage: () => ({ source: name }),
    async attempt(orders, signal) {
      const records = orders.map((it) =>
        rejected.get(it) ?? { ...idOf(it.row), ...contentOf(it.row) }
      );
      let again: RecordInit[] = [];
      const outcomes = await client.push(records, { signal }).catch((error) => {
        again = [...error.records ?? []];
        return outcomesIn(error);
      });
      for (const [at, { status }] of outcomes.entries()) {
        const order = orders[at]!;
        order.isAcked = status !== AckStatus.Rejected;
        if (order.isAcked) rejected.delete(order);
        else rejected.set(order, again.shift()!);
      }
      const refusal = outcomes.find((it) => it.status === AckStatus.Rejected);
      if (refusal) throw new Error(refusal.error);
    },
  };
}

/** Calls `SourceRouter.Push`, with idempotency keys. */
async function callFeed(parts: FeedParts): Promise<Feed> {
  const { name } = parts;
  const channel = await openChannels(parts);
  return {
    stage: () => ({ source: name }),
    async attempt(orders, signal) {
      const events = orders
        .map(({ row }) => ({
          idempotencyKey: keyOf(row),
          key: row.key,
          text: JSON.stringify(row),
        }));
      await channel().unary(pushService.methods.push, {
        sourceId: name,
        events,
      }, {
        ...oneAttempt,
        signal,
        timeoutMs: 3_600_000,
      });
      for (const order of orders) order.isAcked = true;
    },
  };
}

/** A job with a plain gRPC stream. Whenever all its records are acked, it counts from 1 again. */
async function numberFeed(parts: FeedParts): Promise<Feed> {
  const { name } = parts;
  const channel = await openChannels(parts);
  const numbers = new Map<Order, bigint>();
  return {
    stage: () => ({ source: name }),
    async attempt(orders, signal) {
      if (numbers.keys().every((it) => it.isAcked)) numbers.clear();
      const records = orders.map((order) => {
        if (!numbers.has(order)) numbers.set(order, BigInt(numbers.size + 1));
        const id = { sourceId: name, sequenceNumber: numbers.get(order)! };
        return { id, ...contentOf(order.row) };
      });
      const credit = Promise.withResolvers<void>();
      async function* requests() {
        await credit.promise;
        yield { batch: { records } };
      }
      try {
        const { pushRecords } = pushService.methods;
        const answers = channel().stream(pushRecords, requests(), { signal });
        for await (const { credits, ack } of answers) {
          if (credits?.credits) credit.resolve();
          for (const { recordId, status } of ack?.recordAcks ?? []) {
            const at = records.findIndex(({ id }) =>
              id.sequenceNumber === recordId!.sequenceNumber
            );
            orders[at]!.isAcked = status !== AckStatus.Rejected;
          }
        }
      } finally {
        credit.resolve();
      }
    },
  };
}

async function pulledFeed({ orders, stack }: FeedParts): Promise<Feed> {
  const news = new EventEmitter();
  const server = await serveSource(
    async function* ({ sourceId, positions, signal }) {
      for (let n = positions.get(0) ?? 1n;; n++) {
        while (n > orders.length) await once(news, "orders", { signal });
        const { row } = orders[Number(n) - 1]!;
        yield { id: { sourceId, sequenceNumber: n }, ...contentOf(row) };
      }
    },
    { ...onFreePort, drainTimeoutMs: 1 },
  );
  const { url } = stack.use(server);
  return {
    stage: () => ({ source: { url } }),
    attempt: () => Promise.resolve(void news.emit("orders")),
  };
}

/** A function polls an API. Its records have no identity that outlasts a reset. */
function polledFeed({ orders, stack }: FeedParts): Feed {
  const api = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) => {
      const after = Number(new URL(url).searchParams.get("after"));
      return Response.json(orders.slice(after).map(({ row }) => row));
    },
  );
  const host = `127.0.0.1:${stack.use(api).addr.port}`;
  const code = `export default async (after = 0) => {
    const rows = await (await fetch("http://${host}/?after=" + after)).json();
    const records = rows.map((json) => ({ key: json.key, json }));
    return { records, cursor: after + rows.length };
  }`;
  return {
    stage: () => ({ function: { every: "1s", hosts: [host], code } }),
    attempt: () => Promise.resolve(),
  };
}

function fileFeed({ name, folder }: FeedParts): Feed {
  const path = `${name}.jsonl`;
  writeFileSync(`${folder}/${path}`, "");
  return {
    stage: (edition) =>
      on("file", { path, follow: true, last_line_after: `${60 + edition}s` }),
    attempt: (orders) =>
      Promise.resolve(appendFileSync(`${folder}/${path}`, linesOf(orders))),
  };
}

function webhookFeed({ name, hooks, door }: FeedParts): Feed {
  const listen = `\${env:${hookVariable(name)}}`;
  return {
    stage: (edition) =>
      on("http", { listen, format: "jsonl", max_bytes: 2 ** 20 + edition }),
    async attempt(orders, signal) {
      const response = await fetch(`http://${hooks[door()]}/`, {
        method: "POST",
        headers: { "idempotency-key": `request-${orders[0]!.row.ticket}` },
        body: linesOf(orders),
        signal,
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`${response.status}: ${text}`);
      for (const order of orders) order.isAcked = true;
    },
  };
}

export function hookVariable(name: string): string {
  return `HOOKS_${name.toUpperCase()}`;
}

async function openChannels(
  { urls, door, stack }: FeedParts,
): Promise<() => Channel> {
  const channels = await Promise.all(
    urls.map((url) => Channel.connect(url, patient)),
  );
  for (const channel of channels) stack.defer(() => channel.close());
  return () => channels[door()]!;
}
