/** `file` on the local disk. In an outage, the path of the folder leads to no folder. */
import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { cri } from "../../fixtures/formats/container_logs.ts";
import { accept } from "../acceptance/accept.ts";
import { fileOf, linesOf } from "../acceptance/rows.ts";
import type { Origin, Outage, Plan, Target } from "../acceptance/subject.ts";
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

/** How the rows get into a log. */
interface LogForm {
  /** The file of a partition below the folder, and a pattern for all of them. */
  readonly nameOf: (partition: number) => string;
  readonly pattern: string;
  readonly linesOf: (row: string) => string;
  readonly linesPerRow: number;
  /** The lines that each file has at the start. */
  readonly old?: readonly string[];
  readonly options?: object;
}

const jsonLines: LogForm = {
  nameOf: (at) => `${at}.jsonl`,
  pattern: "*.jsonl",
  linesOf: (row) => `${row}\n`,
  linesPerRow: 1,
};

function logOf(trial: Trial, { partitions = 1 }: Plan, form: LogForm): Origin {
  const { folder, outage } = folderOf(trial), { old = [] } = form;
  for (let at = 0; at < partitions; at++) {
    const path = `${folder}/${form.nameOf(at)}`;
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeTextFileSync(path, fileOf(old));
  }
  const path = `${folder}/${form.nameOf(partitions >> 1)}`;
  const put = (rows: readonly string[]) =>
    Deno.writeTextFile(path, rows.map(form.linesOf).join(""), { append: true });
  return {
    options: {
      path: `${folder}/${form.pattern}`,
      follow: true,
      ...form.options,
    },
    outage,
    put,
    lag: {
      unit: "bytes",
      figure: async () => (await Deno.stat(path)).size,
      resumes: (rows) =>
        new RegExp(
          `^after ${old.length + rows * form.linesPerRow} lines \\(${
            Deno.statSync(path).size
          } bytes\\) of 1 file$`,
        ),
    },
    lose: (rows) => put(rows).then(() => Deno.remove(path)),
  };
}

accept({
  connector: "file",
  source: { open: (trial, _server, plan) => logOf(trial, plan, jsonLines) },
  files: {
    open({ router, name }) {
      const folder = `${router.folder}/env=test/${name}`;
      Deno.mkdirSync(folder, { recursive: true });
      return {
        options: { path: folder, follow: true },
        put(path, content) {
          mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
          writeFileSync(`${folder}/.new`, content);
          Deno.renameSync(`${folder}/.new`, `${folder}/${path}`);
        },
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

accept({
  connector: "file",
  variant: "with the logs of pods",
  source: {
    open: (trial, _server, plan) => ({
      ...logOf(trial, plan, {
        nameOf: (at) => `shop_web-${at}_0f/app/0.log`,
        pattern: "**/*.log",
        // A cut row is no line of a container.
        linesOf: (row) =>
          row.endsWith("}")
            ? cri(`oP${row.slice(0, 9)}`, `oF${row.slice(9)}`)
            : `${row}\n`,
        linesPerRow: 2,
        options: { format: "container" },
      }),
      rowsIn: (payload) => [JSON.parse(textOf(payload)).message],
      unreadable: { line: 5, reason: /0\.log": line 5 is no line of CRI/ },
    }),
  },
});

// These variants need the arguments `long source`.
if (Deno.args.includes("long")) {
  accept({
    connector: "file",
    variant: "with events of several lines",
    source: {
      exempt: { "unreadable input": "any text is an event" },
      open: (trial, _server, plan) => ({
        ...logOf(trial, plan, {
          nameOf: (at) => `${at}/app.log`,
          pattern: "*/*.log",
          linesOf: (row) => `${row.replaceAll(",", ",\n ")}\n`,
          linesPerRow: 3,
          options: { multiline: { first_line: "^\\{" } },
        }),
        rowsIn: (payload) => [JSON.stringify(JSON.parse(textOf(payload)))],
      }),
    },
  });

  accept({
    connector: "file",
    variant: "from the end",
    source: {
      exempt: {
        "resume at any cursor":
          "without a router, nothing shows that the first read has found the end",
      },
      open(trial, _server, plan) {
        const form = { ...jsonLines, old: ["{}"], options: { start: "end" } };
        const log = logOf(trial, plan, form);
        const hasStarted = async () =>
          !await trial.admin.getPipeline(trial.id) ||
          await trial.storedCursor() !== undefined;
        return {
          ...log,
          put: (rows) => trial.until(hasStarted).then(() => log.put(rows)),
          keepsAfterRead: true,
          unreadable: { line: 4, reason: /line 4 is not JSON/ },
        };
      },
    },
  });

  accept({
    connector: "file",
    variant: "with a drop folder",
    source: {
      exempt: {
        gap: "a file that was dropped and deleted unseen leaves no trace",
        "busy partition": "each file has rows",
      },
      open(trial) {
        const { folder, outage } = folderOf(trial);
        const when_done = { delete: true, after: "0s" };
        let files = 1_000, bytes = 0;
        return {
          options: { path: `${folder}/*.jsonl`, follow: true, when_done },
          outage,
          put(rows) {
            const content = bytesOf(fileOf(rows));
            bytes += content.length;
            Deno.writeFileSync(`${folder}/.new`, content);
            return Deno.rename(`${folder}/.new`, `${folder}/${files++}.jsonl`);
          },
          lag: {
            unit: "bytes",
            figure: () => Promise.resolve(bytes),
            resumes: () => /^at the start of the files$/,
          },
        };
      },
    },
  });
}
