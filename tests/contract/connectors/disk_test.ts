/** The buffer on the router's disk. In an outage, the folder of the buffers is not there. */
import { diskWriter } from "../../../lib/connectors/disk/definition.ts";
import { driver } from "../../../lib/connectors/disk/sink.ts";
import { bufferFiles, headIn } from "../../integration/disk/files.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import type { Outage } from "../acceptance/subject.ts";
import type { Trial } from "../acceptance/trial.ts";

/** Makes the folder a link, which one step can change. */
function outageOf({ router: { folder } }: Trial): Outage {
  const linkTo = (target: string) => {
    Deno.symlinkSync(target, `${folder}/link`);
    Deno.renameSync(`${folder}/link`, `${folder}/data/buffers`);
  };
  const restart = () => linkTo(`${folder}/volume`);
  Deno.mkdirSync(`${folder}/volume`, { recursive: true });
  restart();
  return { kill: () => linkTo(`${folder}/data/raft.kv`), restart };
}

accept({
  connector: "disk",
  source: {
    exempt: {
      "end of input":
        "it needs a source before it: see tests/integration/disk/commands_test.ts",
      "unreadable input": "the source does not read the payloads",
      "hidden secrets": "it has no option that is a text",
    },
    open(trial, _, { partitions = 1 }) {
      const options = { partitions }, dataDir = `${trial.router.folder}/data`;
      const { file } = bufferFiles(dataDir, trial.id);
      const putWithoutRouter = async (
        rows: readonly string[],
        pipelineId?: string,
      ) => {
        const stage = { ...stageOf(pipelineId), dataDir };
        await using sink = await openSink(
          driver,
          optionsOf(diskWriter, options),
          pipelineId ? { ...stage, stageId: "in.to-buffer" } : stage,
        );
        await sink.write(rows);
      };
      return {
        options,
        outage: outageOf(trial),
        put: (rows) =>
          trial.push(rows.map((row) => ({ payload: bytesOf(row) }))),
        putWithoutRouter,
        lag: {
          unit: "records",
          figure: () => Promise.resolve(headIn(file).logs[0]!.end),
          resumes: (rows) => new RegExp(`^after record ${rows} of the buffer`),
        },
        async lose(rows) {
          await putWithoutRouter(rows, trial.id);
          await Deno.remove(file);
        },
      };
    },
  },
  sink: {
    exempt: {
      "shared target": "a file is the buffer of one pipeline",
      "tombstone": "a buffer keeps the whole record",
      "unknown failure": "a buffer does not look at the payloads",
      "hidden secrets": "it has no option that is a text",
    },
    open: (trial) => ({
      options: { partitions: 4, max_bytes: 4 * 1024 * 1024 },
      outage: outageOf(trial),
      read: () => trial.receiver.rows,
      lags: true,
      repeats: "kept",
      bad: {
        record: { payload: new Uint8Array(2_100_000) },
        reason: /half of "max_bytes"/,
      },
    }),
  },
});
