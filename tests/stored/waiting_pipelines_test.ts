/**
 * Goal: after its advised edit, a waiting pipeline of each release goes on at its cursor, with its idempotency
 * keys and its keys of `dedupe`. Method: the release stores the pipelines, and takes the first rows. From that
 * data directory, the release and this version each take the same further rows. A server keeps each request.
 */
import { appendFileSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { LoopbackApi } from "../fixtures/mocks/loopback_api.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { advisedTypes, andUndo } from "../fixtures/releases/needed_edits.ts";
import { chain, dedupe, file } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  type Versions,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

/** The releases that have connectors, and that accept such pipelines. The first has no `dedupe`. */
const releases = [
  "25c9b68",
  "d4ace07",
  "ad00571",
  "7948727",
  "4a8bf918",
  "a257a774",
  "e73374b7",
  "dbc4ea43",
  "39ed5f10",
  "0e33c0539",
];
/** Those without `dedupe` would show each row that is read again. */
const plainIds = ["cells", "late"];
const ids = [...plainIds, "dedupe-first", "dedupe-last", "hook"].sort();
const add = {
  function:
    "export default ({ json }) => ({ json: { id: json.id, gross: json.price + 5 } })",
};

interface Arrival {
  readonly pipeline: string;
  readonly key: string;
  readonly id: unknown;
  readonly gross?: unknown;
}

/** With `types`, the pipelines have their edits. */
function pipelines(
  url: string,
  listen: string,
  hasDedupe: boolean,
  types?: Record<string, unknown>,
): object[] {
  const unique = hasDedupe && { dedupe };
  const line = (id: string, source: object, stages: object) =>
    chain(id, {
      in: source,
      ...stages,
      out: { connector: { http: { url: `${url}/${id}` } } },
    });
  const cells = (id: string, stages: object) =>
    line(id, file({ path: "a.csv", follow: true, types: types?.[id] }), stages);
  const hook = { connector: { http: { listen, types: types?.["hook"] } } };
  const time = types ? "2026-06-01T00:00:00Z" : "2026-06-01";
  const expression =
    `record.payload.id > 0 || timestamp(record.payload.at) > timestamp('${time}')`;
  return [
    cells("cells", { add }),
    cells("dedupe-first", { ...unique, add }),
    cells("dedupe-last", { add, ...unique }),
    line("hook", hook, { ...unique, add }),
    {
      ...line("late", file({ path: "a.jsonl", follow: true }), {}),
      edges: [{ from_stage: "in", to_stage: "out", condition: { expression } }],
    },
  ];
}

async function compare(
  { folder, released, present }: Versions,
  hasDedupe: boolean,
): Promise<void> {
  const arrivals: Arrival[] = [];
  await using api = new LoopbackApi(async ({ pathname }, request) => {
    const key = request.headers.get("idempotency-key")!;
    const { id, gross } = await request.json();
    arrivals.push({ pipeline: pathname.slice(1), key, id, gross });
    return new Response();
  });
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (router: HostedRouter, types?: Record<string, unknown>) =>
    router.apply(
      pipelines(api.url, listen, hasDedupe, types)
        .map((each) => JSON.stringify(each)).join("\n---\n"),
    );
  const append = (csv: string, ...rows: number[]) => {
    appendFileSync(`${folder}/a.csv`, csv);
    for (const id of rows) {
      appendFileSync(`${folder}/a.jsonl`, `{"id":${id}}\n`);
    }
    return csv;
  };

  /** Posts `body`, and stops the router when each pipeline has sent the row `last`. Returns all that has arrived. */
  async function run(
    version: ServerProcessOptions,
    body: string,
    last: number,
    prepare?: (router: HostedRouter) => Promise<unknown>,
  ): Promise<Arrival[]> {
    await using router = await HostedRouter.start(version);
    await prepare?.(router);
    await untilEqual(router, async () => {
      const headers = {
        "content-type": "text/csv",
        "idempotency-key": `k${last}`,
      };
      const answer = await fetch(`http://${listen}`, {
        method: "POST",
        headers,
        body,
      })
        .catch(() => undefined);
      await answer?.body?.cancel();
      return answer?.ok;
    }, true);
    const done = () =>
      ids.filter((pipeline) =>
        arrivals.some((it) =>
          it.pipeline === pipeline && Number(it.id) === last
        )
      );
    await untilEqual(router, done, ids);
    router.process.signal("SIGTERM");
    assertEquals(await router.process.ended(), 0);
    return arrivals.splice(0).sort((a, b) =>
      a.pipeline.localeCompare(b.pipeline) || Number(a.id) - Number(b.id)
    );
  }

  const header = "id,price\n";
  await run(released, append(`${header}1,9.90\n2,19.90\n`, 1, 2), 2, apply);
  const more = header + append("1,9.90\n3,29.90\n", 1, 3);
  const expected = await andUndo(
    `${folder}/data`,
    () => run(released, more, 3),
  );
  const passed = (id: string) =>
    hasDedupe && !plainIds.includes(id) ? [3] : [1, 3];
  assertEquals(
    expected.map(({ pipeline, id }) => [pipeline, Number(id)]),
    ids.flatMap((pipeline) => passed(pipeline).map((id) => [pipeline, id])),
  );

  const found = await run(present, more, 3, async (router) => {
    await using admin = await AdminClient.connect(router.url);
    const waiting = async () =>
      (await admin.problems({})).open
        .filter(({ kind }) => kind === "edit_needed")
        .map(({ pipelineId }) => pipelineId).sort();
    await untilEqual(router, waiting, ids.filter((id) => id !== "hook"));
    const { stdout } = await router.ctl("outdated", "-o", "json");
    const edits = JSON.parse(stdout).filter((it) => it.pipeline !== "late");
    assertEquals(arrivals, []);
    await apply(
      router,
      Object.fromEntries(
        edits.map((it) => [it.pipeline, advisedTypes(it.edit)]),
      ),
    );
    await said(router, "outdated");
  });
  const keysOf = (all: Arrival[]) =>
    all.map(({ pipeline, id, key }) => [pipeline, Number(id), key]);
  assertEquals(keysOf(found), keysOf(expected));
  assertEquals(
    found.filter(({ id }) => Number(id) === 3).map(({ gross }) => gross),
    // Before `dedupe`, a function can make a key of any cell, so all stay texts.
    [34.9, 34.9, hasDedupe ? "29.905" : 34.9, 34.9, undefined],
  );
}

for (const release of releases) {
  testOrSkip(
    await releaseMissing(release),
    `the waiting pipelines of release ${release} keep their cursors and keys`,
    () =>
      withVersions(
        release,
        (versions) => compare(versions, release !== releases[0]),
      ),
  );
}
