/** `file` on the local disk. In an outage, the path of the folder leads to no folder. */
import { globSync } from "node:fs";
import { bytesOf } from "../../connectors/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import { fileOf, linesOf } from "../acceptance/rows.ts";
import type { Outage, Target } from "../acceptance/subject.ts";
import type { Trial } from "../acceptance/trial.ts";

function folderOf({ router, name }: Trial): { folder: string; outage: Outage } {
  const folder = `${router.folder}/${name}`;
  const disk = Deno.makeTempDirSync({ dir: router.folder });
  // A rename replaces the link at once, so a sink cannot create a new folder in between.
  const mount = (target: string): void => {
    Deno.symlinkSync(target, `${disk}.link`);
    Deno.renameSync(`${disk}.link`, folder);
  };
  Deno.writeTextFileSync(`${disk}.away`, "");
  mount(disk);
  return {
    folder,
    outage: { kill: () => mount(`${disk}.away`), restart: () => mount(disk) },
  };
}

function targetOf(
  trial: Trial,
  optionsFor: (folder: string) => object,
): Target {
  const { folder, outage } = folderOf(trial);
  return {
    options: optionsFor(folder),
    outage,
    read: () =>
      globSync(`${folder}/*`).sort().flatMap((path) =>
        linesOf(Deno.readTextFileSync(path))
      ),
    repeats: "kept",
    bad: { record: { payload: bytesOf("{") }, reason: /JSON/ },
  };
}

accept({
  connector: "file",
  source: {
    open(trial, _server, { partitions = 1 }) {
      const { folder, outage } = folderOf(trial);
      for (let at = 0; at < partitions; at++) {
        Deno.writeTextFileSync(`${folder}/${at}.jsonl`, "");
      }
      const path = `${folder}/${partitions >> 1}.jsonl`;
      const put = (rows: readonly string[]) =>
        Deno.writeTextFile(path, fileOf(rows), { append: true });
      return {
        options: { path: `${folder}/*.jsonl`, follow: true },
        outage,
        put,
        lag: {
          unit: "bytes",
          figure: async () => (await Deno.stat(path)).size,
          resumes: (rows) =>
            new RegExp(
              `^after ${rows} lines \\(${
                Deno.statSync(path).size
              } bytes\\) of 1 file$`,
            ),
        },
        lose: (rows) => put(rows).then(() => Deno.remove(path)),
      };
    },
  },
  sink: {
    exempt: { "unknown failure": "a disk does not look at the rows" },
    open: (trial) => targetOf(trial, (folder) => ({ folder })),
  },
});

accept({
  connector: "file",
  variant: "with one path",
  sink: {
    exempt: { "unknown failure": "a disk does not look at the rows" },

    open: (trial) =>
      targetOf(trial, (folder) => ({ path: `${folder}/all.jsonl` })),
  },
});
