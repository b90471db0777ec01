/**
 * Loads files into new targets: SQLite, PostgreSQL and Parquet. One router runs all loads, because that is
 * quick. With the argument `long`, each load is a run of `once`.
 */
import { globSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { stringify } from "yaml";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { binaryFormat } from "../../../lib/connectors/shared/formats/binary_format.ts";
import { RowList } from "../../../lib/connectors/shared/formats/row_list.ts";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import { python } from "../../fixtures/servers/parquet_peers.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

export const isLong: boolean = Deno.args.includes("long");

/** The targets are `NAME.db` with the table `t`, the table `NAME`, and the folder `NAME`. */
export interface Load {
  readonly name: string;
  readonly path: string;
  readonly rows: number;
  /** The source's option. */
  readonly types?: Record<string, string>;
}

/** Each load has its own connections, and PostgreSQL allows 100. */
const loadsAtOnce = 12;

export async function loadAll(
  loads: readonly Load[],
  folder: string,
  { url }: PostgresServer,
): Promise<void> {
  if (isLong) {
    for (const load of loads) await runOnce(load, folder, url);
    return;
  }
  await using router = await HostedRouter.start({ cwd: folder });
  await using admin = await AdminClient.connect(router.url);
  for (let at = 0; at < loads.length; at += loadsAtOnce) {
    const some = loads.slice(at, at + loadsAtOnce);
    await router.apply(some.map((load) => pipelineOf(load, url)).join("---\n"));
    for (const { name, rows } of some) {
      await until(async () => {
        const stages = (await admin.getPipeline(name))!.status.stageStatuses;
        const refused = Object.values(stages).some((stage) =>
          stage.recordsDeadLettered > 0n
        );
        if (refused) {
          throw new Error(
            `${name}: ${
              router.process.lines.filter((line) => line.includes(name)).join(
                "\n",
              )
            }`,
          );
        }
        return ["lite", "server", "lake"]
          .every((id) => Number(stages[id]?.recordsProcessed) >= rows);
      }, { progress: progressOf(router, name) });
      await until(() => hasOneSchema(`${folder}/${name}`));
    }
    await Promise.all(
      some.map(({ name }) => admin.deletePipeline(name, true)),
    );
  }
}

/** After a column has widened, a router rewrites the earlier files in the background. */
async function hasOneSchema(folder: string): Promise<boolean> {
  const types = new Set<string>(), format = await binaryFormat("parquet");
  const out = Object.assign(new RowList(), {
    describe: (type: DataType) => void types.add(JSON.stringify(type)),
  });
  for (const path of globSync(`${folder}/*.parquet`)) {
    const bytes = Deno.readFileSync(path), size = bytes.length;
    const readAt = (at: number, length: number) =>
      bytes.subarray(at, at + length);
    const reading = { line: 0, options: { skip_lines: 0 } };
    for await (const _ of format.read({ size, readAt }, out, 0, reading)) break;
    out.take();
  }
  return types.size === 1;
}

async function runOnce(load: Load, folder: string, url: string): Promise<void> {
  Deno.writeTextFileSync(`${folder}/load.yaml`, pipelineOf(load, url));
  const { code, stderr } = await runServer(["once", "load.yaml"], {
    script: "clients/ctl/conveyor.ts",
    deno: onLoopback,
    cwd: folder,
  });
  assertEquals(code, 0, `${load.path}: ${stderr}`);
}

function pipelineOf({ name, path, types }: Load, url: string): string {
  const connectors = {
    read: { file: { path, types, last_line_after: "0s" } },
    lite: { sqlite: { path: `${name}.db`, table: "t", create: true } },
    server: { postgres: { url, table: name, create: true } },
    lake: { file: { folder: name, format: "parquet" } },
  };
  return stringify({
    id: name,
    enabled: true,
    stages: Object.entries(connectors).map(([id, connector]) => ({
      id,
      connector,
      // A router would wait 10 s for more rows of a Parquet file.
      ...id === "lake" && !isLong && { batch: { linger: "500ms" } },
    })),
    edges: ["read -> lite", "read -> server", "read -> lake"],
  });
}

/** Runs a function of a script of this folder, and returns its result. */
export async function inPython<T>(
  script: string,
  folder: string,
  ...args: readonly unknown[]
): Promise<T> {
  const path = `${import.meta.dirname}/${script}.py`;
  return JSON.parse(await python(path, folder, JSON.stringify(args)));
}
