/** Finds the files with cases, runs each case, and reports. All files are checked before the first case runs. */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import type { Call } from "../../command.ts";
import {
  casesSuffix,
  filesBelow,
  isFolder,
} from "../pipeline_file/pipeline_folders.ts";
import { ServiceUrls } from "../pipeline_file/service_urls.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";
import { type Case, readCases } from "./case_file.ts";
import { runCase } from "./case_run.ts";

export async function runSuite(call: Call): Promise<void> {
  const { words, flags, say, note, show } = call;
  const paths = words.length > 0 ? words as readonly string[] : ["."];
  const services = new ServiceUrls(flags, "trial");
  const all: Case[] = [];
  for (const file of new Set(paths.flatMap(filesAt))) {
    all.push(...await readCases(file, services));
  }
  services.requireKnown();
  const wanted = flags.text("case") ?? "";
  const cases = all.filter(({ name }) => name.includes(wanted));
  if (cases.length === 0) {
    throw invalidArgument("--case", "must be in the name of a case", wanted);
  }
  const isTable = (flags.text("output") ?? "table") === "table";
  const notes = new Set<string>();
  const forms = [];
  for (const each of cases) {
    const { place, name } = each;
    const diff = await runCase(each, (text) => notes.add(text));
    const passed = diff.length === 0;
    forms.push({ place, name, passed, diff });
    if (!isTable) continue;
    say(`${passed ? "ok  " : "FAIL"}  ${place}  ${name}`);
    for (const line of diff) say(`      ${line}`);
  }
  for (const text of notes) note(text);
  if (!isTable) show({ forms, table: () => [] });
  const failed = forms.filter(({ passed }) => !passed).length;
  const summary = `${forms.length - failed} passed, ${failed} failed`;
  if (failed > 0) throw new ConveyorError(Code.Aborted, summary);
  note(summary);
}

/** A pipeline file stands for the cases beside it. A folder without cases is refused, so that CI cannot pass on nothing. */
function filesAt(path: string): readonly string[] {
  requirePermissions({ read: [path] });
  if (!isFolder(path)) {
    return [
      casesSuffix.test(path) ? path : path.replace(/\.ya?ml$/, ".test$&"),
    ];
  }
  const files = filesBelow(path).filter((file) => casesSuffix.test(file));
  if (files.length > 0) return files;
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot find cases in "${path}": write them into NAME.test.yaml, beside the pipeline NAME.yaml`,
  );
}
