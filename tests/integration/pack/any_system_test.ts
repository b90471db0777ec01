/** Patterns, rotation and restarts, with real processes. The workflows also run this file on macOS and Windows. */
import { join } from "node:path";
import { assertEquals } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

/** Windows needs several of its variables to start a program. */
const env = { ...Deno.env.toObject(), NO_COLOR: "1" };

const row = (id: number): string => `{"id":${id}}\r\n`;

/** A folder whose pipeline copies the files of a pattern to `out.jsonl`. */
function folderReading(pattern: string, options: object = {}): OnceFolder {
  const folder = new OnceFolder();
  Deno.mkdirSync(join(folder.path, "my logs", "deep"), { recursive: true });
  const path = join(folder.path, "my logs", pattern);
  return folder.pipeline(
    {
      in: { connector: { file: { path, ...options } } },
      out: { connector: { file: { path: "out.jsonl" } } },
    },
    { enabled: true },
  );
}

function arrivedIn(folder: OnceFolder): number[] {
  return folder.lines("out.jsonl").map((line) => JSON.parse(line).id)
    .sort((a, b) => a - b);
}

/** Adds the row `id` to the log, renames the log, and begins a new one with the next row. */
function rotate(folder: OnceFolder, id: number): void {
  const log = join(folder.path, "my logs", "app.jsonl");
  Deno.writeTextFileSync(log, row(id), { append: true });
  Deno.renameSync(log, `${log}.${id}`);
  Deno.writeTextFileSync(log, row(id + 1));
}

async function once(folder: OnceFolder): Promise<void> {
  const { code, stderr } = await runServer(
    ["once", "p.yaml", "--data-dir", "my data"],
    {
      script: "clients/ctl/conveyor.ts",
      deno: onLoopback,
      cwd: folder.path,
      env,
    },
  );
  assertEquals(code, 0, stderr);
}

Deno.test("a pattern finds each file, and the next run reads only the new rows of a rotated log", async () => {
  using folder = folderReading("**/*.jsonl");
  const ids = Array.from({ length: 20 }, (_, id) => id);
  for (const id of ids) folder.write(`my logs/deep/Zoë ${id}.jsonl`, row(id));
  folder.write("my logs/app.jsonl", row(20));
  folder.write("my logs/other.txt", row(99));
  await once(folder);
  assertEquals(arrivedIn(folder), [...ids, 20]);
  rotate(folder, 21);
  await once(folder);
  assertEquals(arrivedIn(folder), [...ids, 20, 21, 22]);
});

Deno.test("a router follows a log through a rotation, and goes on after a kill", async () => {
  using folder = folderReading("*.jsonl", { follow: true });
  // The sink locks its file, which keeps readers out on Windows. So this test reads the router's log.
  folder.edit("p.yaml", /file:\s+path: out.jsonl/, "log: {}");
  folder.write("my logs/app.jsonl", row(1));
  await using router = await HostedRouter.start({
    cwd: folder.path,
    args: ["--connector-dirs", folder.path],
    env,
  });
  const logged = () => router.logged.map((text) => Number(/\d+/.exec(text)));
  await router.apply(folder.lines("p.yaml").join("\n"));
  await until(() => logged().includes(1));
  rotate(folder, 2);
  await until(() => logged().length >= 3);
  assertEquals(logged(), [1, 2, 3]);
  await router.restart(
    "SIGKILL",
    () => folder.write("my logs/app.jsonl", row(4), true),
  );
  await until(() => logged().includes(4));
  rotate(folder, 5);
  await until(() => logged().includes(6));
  // After a kill, earlier rows may come again.
  assertEquals(logged().filter((id) => id > 3), [4, 5, 6]);
});
