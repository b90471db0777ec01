/** Reads a file with cases, and the pipeline beside it. Errors name file, line and field. */
import { dirname, isAbsolute, join } from "node:path";
import { type Document, LineCounter, parseDocument, visit } from "yaml";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { namingOddSpaces } from "../../../base/typed_text.ts";
import { Faults } from "../../../core/topology/faults.ts";
import type { CompiledPipeline } from "../../../core/topology/types.ts";
import { readText } from "../../../pipelines/files/files.ts";
import { FormNodes } from "../../../pipelines/files/form_nodes.ts";
import { loadPipelines } from "../../../pipelines/files/pipeline_file.ts";
import {
  boundedYaml,
  yamlValue,
} from "../../../pipelines/files/yaml_bounds.ts";
import { casesSuffix } from "../pipeline_file/pipeline_folders.ts";
import type { ServiceUrls } from "../pipeline_file/service_urls.ts";
import { type CaseForm, CaseReader } from "./case_reader.ts";
import { numberOf } from "./values.ts";

export interface Case extends CaseForm {
  /** The file and the line. */
  readonly place: string;
  readonly pipeline: CompiledPipeline;
}

/** InvalidArgument lists every fault. */
export async function readCases(
  file: string,
  services: ServiceUrls,
): Promise<readonly Case[]> {
  const lines = new LineCounter();
  const text = await readText(file);
  const { form, nodes } = namingOddSpaces(
    text,
    () => parsed(file, text, lines),
  );
  const placeOf = (path: string): string =>
    `${file}:${lines.linePos(nodes.offsetOf(path)).line}`;
  const faults = new Faults();
  const refuseFaults = (): void =>
    namingOddSpaces(text, () => {
      if (faults.none) return;
      const told = faults.list().map(({ field, description }) =>
        `\n  ${placeOf(field)}: ${`${field} ${description}`.trimStart()}`
      );
      throw new ConveyorError(
        Code.InvalidArgument,
        `Cannot accept the cases:${told.join("")}`,
      );
    });
  const beside = (path: string): string =>
    isAbsolute(path) ? path : join(dirname(file), path);
  const read = new CaseReader(faults, beside);
  const top = read.top(form);
  refuseFaults();

  const path = top.file ?? file.replace(casesSuffix, "$1");
  const plans = (await loadPipelines(path, await readText(path)))
    .map((each) => ({ ...each, id: each.config.id }));
  if (plans.length === 0) {
    faults.addDescription("", `${quote(path)} must contain a pipeline`);
  }
  const chosen = read.choice(top.pipeline, "pipeline", plans);
  refuseFaults();
  const { pipeline } = services.applyTo(chosen!).plan;
  invariant(pipeline !== undefined, "a checked pipeline does not compile");

  const cases = top.cases.map((each, at) => ({
    ...read.case(each, `cases[${at}]`, pipeline),
    place: placeOf(`cases[${at}]`),
    pipeline,
  }));
  refuseFaults();
  return cases;
}

function parsed(file: string, text: string, lineCounter: LineCounter) {
  try {
    const options = { lineCounter, merge: true, stringKeys: true };
    const document = boundedYaml(
      text,
      () => [parseDocument(text, options) as Document.Parsed],
    )[0]!;
    if (document.errors[0]) throw document.errors[0];
    visit(document, {
      Scalar: (_, node) => {
        if (typeof node.value === "number") node.value = numberOf(node.source!);
      },
    });
    const form = yamlValue(document);
    return { form, nodes: new FormNodes(document.contents) };
  } catch (cause) {
    const reason = messageOf(cause).split("\n")[0]!.replace(/:$/, "");
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot read the cases in ${file}: ${reason}`,
      { cause },
    );
  }
}
