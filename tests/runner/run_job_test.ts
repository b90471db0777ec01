import { assertEquals } from "@std/assert";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { runJob } from "./run_job.ts";

Deno.test("runJob() kills a job at its time limit", () =>
  inFolder(async (folder) => {
    const { passed, output } = await runJob(
      "sleep 9999",
      {},
      `${folder}/log`,
      0.05,
    );
    assertEquals([passed, output], [
      false,
      "\nThe job was killed after 0.05 s",
    ]);
  }));
