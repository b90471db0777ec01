/** Each kind of stage, built so that it fails as its rows say. */
import type { OnceStage } from "@conveyor/grpc";
import {
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { firstLine } from "../../../fixtures/process/text_lines.ts";
import { runBesideStubs } from "../../../fixtures/services/python.ts";
import type { Api, Row } from "./api.ts";

export type Service = "transform" | "lookup" | "sink" | "python" | "store";

export interface Surroundings {
  readonly api: Api;
  readonly service: (name: Service) => string | { url: string };
}

export interface Kind {
  readonly form: "service" | "hosted" | "closure";
  readonly stage: (around: Surroundings) => OnceStage;
  /** True if a failure does not name its row, so that the stage must split its calls. */
  readonly failsWhole?: true;
  /** True if each row has its own key, so that requests can overtake each other. */
  readonly isConcurrent?: true;
  /** True for a lookup, which may ask ahead of a failed row, and again. */
  readonly onlyReads?: true;
  /** True if each error says that its row is bad, unless the stage states `block`. */
  readonly hasNoOutage?: true;
}

/** A timeout is a failure too, and only the rows may cause one. */
const timeout = "2m";

/** Throws what a user's code would throw. Functions get its text. */
function raise(status: number): void {
  if (status === 200) return;
  const facts = {
    422: { permanent: true },
    429: { status },
    503: { name: "ConveyorError", code: 14 },
  }[status];
  throw Object.assign(new Error("failed"), facts);
}

function asking(api: Api) {
  return <R extends { readonly json: unknown }>(record: R): R => {
    raise(api.answer([record.json as Row]));
    return record;
  };
}

/** It makes no request, so its outputs tell what it has tried. */
const throwing = `${raise}
const tried = [];
export default ({ json }) => {
  const fails = tried.filter((n) => n === json.n).length < json.times;
  tried.push(json.n);
  if (fails) raise(json.status);
  return { json: { ...json, tried } };
}`;

function fetching({ api }: Surroundings): OnceStage {
  const code = `${raise}
export default async (record) => {
  const answer = await fetch("${api.url}", { method: "POST", body: record.text });
  raise(answer.status);
  return record;
}`;
  return { function: { code, hosts: [api.host], concurrency: 4, timeout } };
}

export const kinds: Readonly<Record<string, Kind>> = {
  "kit-transform": {
    form: "service",
    stage: ({ service }) => ({ transform: service("transform") }),
  },
  "kit-lookup": {
    form: "service",
    stage: ({ service }) => ({
      lookup_service: service("lookup"),
      lookup: { key_fields: ["n"], cache_ttl: "1h", cache_entries: 100 },
    }),
    onlyReads: true,
  },
  "kit-sink": {
    form: "service",
    stage: ({ service }) => ({ sink: service("sink") }),
  },
  "python": {
    form: "service",
    stage: ({ service, api }) => ({
      transform: service("python"),
      config: { api: api.host },
    }),
    failsWhole: true,
  },
  "closure": {
    form: "closure",
    stage: ({ api }) => ({ function: asking(api) }),
  },
  "callback": { form: "closure", stage: ({ api }) => ({ sink: asking(api) }) },
  "function": {
    form: "hosted",
    stage: () => ({ function: { code: throwing, timeout } }),
    hasNoOutage: true,
  },
  "hosts-throwing": {
    form: "hosted",
    stage: ({ api }) => ({
      function: { code: throwing, hosts: [api.host], timeout },
    }),
  },
  "hosts-fetching": { form: "hosted", stage: fetching },
  "hosts-concurrent": { form: "hosted", stage: fetching, isConcurrent: true },
  "http-raw": {
    form: "hosted",
    stage: ({ api }) => ({ connector: { http: { url: api.url } } }),
  },
  "http-batched": {
    form: "hosted",
    stage: ({ api }) => ({
      connector: { http: { url: api.url, format: "json" } },
    }),
    failsWhole: true,
  },
};

/** Returns the URLs of the services. */
export async function startServices(
  api: Api,
  stack: AsyncDisposableStack,
): Promise<Record<Service, string>> {
  const options = { address: "127.0.0.1:0", signals: false };
  const ask = asking(api);
  const transform = await serveTransform((record) => ask(record), options);
  const sink = await serveSink((record) => void ask(record), options);
  const lookup = await serveLookup((record) => {
    ask(record);
    return { found: "yes" };
  }, options);
  const store = await serveSink(({ json }) => {
    const { pipeline, n, tried } = json as Row & { tried?: number[] };
    const seen = api.seen(pipeline);
    seen.stored.push(n);
    if (!tried) return;
    seen.tried = tried;
    seen.accepted.push(n);
  }, options);
  const script = await Deno.readTextFile(
    new URL("service.py", import.meta.url),
  );
  const python = stack.use(await runBesideStubs(script));
  const port = await firstLine(python.stdout);
  return {
    transform: stack.use(transform).url,
    lookup: stack.use(lookup).url,
    sink: stack.use(sink).url,
    store: stack.use(store).url,
    python: `http://127.0.0.1:${port}`,
  };
}
