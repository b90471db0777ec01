/**
 * Reads pipelines from a file: one or several YAML documents, or JSON. A document is a pipeline or
 * a list of them. Errors name file, line and field.
 */
import { dirname } from "node:path";
import {
  type Document,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type Scalar,
  visit,
} from "yaml";
import {
  asConveyorError,
  Code,
  ConveyorError,
  type FieldViolation,
  invalidArgument,
  messageOf,
} from "../../base/errors.ts";
import { namingOddSpaces, withoutLoneCr } from "../../base/typed_text.ts";
import { mayImportOnlyTypes, needsBundle } from "./function_imports.ts";
import { type Plan, planOf } from "../plan/plan.ts";
import type {
  ConnectorConfig,
  PipelineConfig,
} from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import { configCodec } from "../../../proto/shared_codecs.ts";
import type { Pipeline } from "../../../clients/forms/pipeline.ts";
import {
  optionsText,
  writtenPath,
} from "../../../clients/forms/short_forms.ts";
import { writeForm } from "../../../clients/forms/write_form.ts";
import { FormNodes } from "./form_nodes.ts";
import { readForm } from "./read_form.ts";
import type { RequireGrant } from "./setting_references.ts";
import { boundedYaml, yamlValue } from "./yaml_bounds.ts";

export const pipelineType = schema.lookupType("conveyor.router.PipelineConfig");

/** A pipeline read from a file. */
export interface FilePipeline {
  readonly plan: Plan;
  /** The configuration of `plan`. */
  readonly config: PipelineConfig;
  /** By stage, the `file` of its function as it is written. */
  readonly functionFiles: readonly (string | undefined)[];
  /** Builds the error that lists these faults with their lines. */
  readonly refusal: (faults: readonly FieldViolation[]) => ConveyorError;
}

/** As `readPipelines`, and replaces the code of each function that has imports by its bundle. */
export async function loadPipelines(
  file: string,
  text: string,
  requireGrant?: RequireGrant,
): Promise<FilePipeline[]> {
  const loaded: FilePipeline[] = [];
  for (const pipeline of readPipelines(file, text, requireGrant)) {
    loaded.push(await withBundles(file, pipeline));
  }
  return loaded;
}

/** The one pipeline that a program gives, as values or as text. Its paths start at the current folder. */
export async function loadGiven(
  given: Pipeline | string,
  requireGrant?: RequireGrant,
): Promise<FilePipeline> {
  const found = await loadEachGiven(given, requireGrant);
  if (found.length === 1) return found[0]!;
  throw invalidArgument("pipeline", "must contain one pipeline", found.length);
}

/** The same for a text that can have several pipelines. */
export async function loadEachGiven(
  given: Pipeline | string,
  requireGrant?: RequireGrant,
): Promise<FilePipeline[]> {
  const file = "text";
  if (typeof given !== "string") {
    const read = readPipeline(file, noText, given, requireGrant);
    if (read instanceof ConveyorError) throw read;
    return [await withBundles(file, read)];
  }
  if (/^\S+\.(ya?ml|json)$/.test(given)) {
    throw invalidArgument(
      "pipeline",
      "must be the text of a file, not its path",
      given,
    );
  }
  return await loadPipelines(file, given, requireGrant);
}

/** A router's error, with the lines of its faults if it names any. */
export function withLines(
  { refusal }: Pick<FilePipeline, "refusal">,
  thrown: unknown,
): ConveyorError {
  const error = asConveyorError(thrown), { code, details } = error;
  return code === Code.InvalidArgument && details.length > 0
    ? refusal(details)
    : error;
}

async function withBundles(
  file: string,
  pipeline: FilePipeline,
): Promise<FilePipeline> {
  const stages = [...pipeline.config.stages];
  const faults: FieldViolation[] = [];
  for (const [at, stage] of stages.entries()) {
    if (!stage.function || !needsBundle(stage.function.code)) continue;
    const { bundleFunction } = await import(
      "./function_bundle.ts"
    );
    try {
      const code = await bundleFunction(
        dirname(file),
        pipeline.functionFiles[at],
        stage.function.code,
      );
      stages[at] = { ...stage, function: { ...stage.function, code } };
    } catch (error) {
      // Such code has always worked without a bundler. If a name is a value, loading it fails.
      if (mayImportOnlyTypes(stage.function.code)) continue;
      const description = `cannot be bundled: ${messageOf(error)}`;
      faults.push({ field: `stages[${at}].function`, description });
    }
  }
  if (faults.length > 0) throw pipeline.refusal(faults);
  const plan = pipeline.plan.withStages(stages);
  return { ...pipeline, plan, config: plan.config };
}

/** Reads all pipelines in a file's text, in order. InvalidArgument lists every fault. */
export function readPipelines(
  file: string,
  text: string,
  requireGrant?: RequireGrant,
): FilePipeline[] {
  return namingOddSpaces(text, () => pipelinesIn(file, text, requireGrant));
}

function pipelinesIn(
  file: string,
  text: string,
  requireGrant: RequireGrant | undefined,
): FilePipeline[] {
  const lines = new LineCounter();
  const documents = documentsOf(file, text, lines);
  const pipelines = documents.flatMap((document) =>
    rootsOf(file, lines, document).map(({ nodes, form }) =>
      readPipeline(
        file,
        {
          placeOf: (field) =>
            `${file}:${lines.linePos(nodes.offsetOf(field)).line}: `,
          sourceOf: (field) => nodes.sourceOf(field),
        },
        form,
        requireGrant,
      )
    )
  );
  const refused = pipelines.filter((each) => each instanceof ConveyorError);
  if (refused.length > 0) throw joined(refused);
  return pipelines as FilePipeline[];
}

function documentsOf(
  file: string,
  text: string,
  lines: LineCounter,
): readonly Document.Parsed[] {
  const options = {
    lineCounter: lines,
    // Without it, integers above 2^53 would be rounded.
    intAsBigInt: true,
    // Without it, the key 1.0 would become "1".
    stringKeys: true,
    // Accepts "<<: *anchor", which other tools support.
    merge: true,
    // The library compares each key with all others, which takes too long. `checkKeys` replaces
    // this.
    uniqueKeys: false,
  };
  try {
    return boundedYaml(
      withoutLoneCr(text),
      (plain) => parseAllDocuments(plain, options) as Document.Parsed[],
    );
  } catch (error) {
    throw unreadable(file, messageOf(error));
  }
}

/**
 * Whether a file can hold the whole pipeline. A newer router may have fields that this version does
 * not know.
 */
export function saysAll(config: PipelineConfig): boolean {
  const read = readForm<PipelineConfig>(
    pipelineType,
    writeForm(pipelineType, config),
  );
  return read.kind === "read" &&
    configCodec.encode(read.message).length ===
      configCodec.encode(withPlainOptions(config)).length;
}

/** A program can put white space into the JSON options of a connector. A file does not keep it. */
function withPlainOptions(config: PipelineConfig): PipelineConfig {
  const plain = (connector: ConnectorConfig): ConnectorConfig => ({
    name: connector.name,
    options: optionsText(JSON.parse(connector.options || "{}")),
  });
  return {
    ...config,
    ...config.buffer && { buffer: plain(config.buffer) },
    ...config.deadLetter?.connector && {
      deadLetter: {
        ...config.deadLetter,
        connector: plain(config.deadLetter.connector),
      },
    },
    stages: config.stages.map((stage) =>
      stage.connector ? { ...stage, connector: plain(stage.connector) } : stage
    ),
  };
}

/** Reads the pipelines of a document. */
function rootsOf(
  file: string,
  lines: LineCounter,
  document: Document.Parsed,
): { readonly nodes: FormNodes; readonly form: unknown }[] {
  const [error] = document.errors;
  if (error) {
    const [reason, ...shown] = error.message.split("\n");
    const hint = shown.some((line) => /:\s+[^\s"']*\{\{/.test(line))
      ? ": a text with {{…}} needs quotes"
      : shown.some((line) =>
          /[:,[]\s*[^\s"']*\$\{/.test(line.replace(/"[^"]*"|'[^']*'/g, ""))
        )
      ? ': a reference needs quotes here, as in "${env:NAME}"'
      : "";
    throw unreadable(file, reason!.replace(/:$/, "") + hint);
  }
  checkKeys(file, lines, document);
  const form = formOf(file, document);
  if (form === null) return [];
  const { contents } = document;
  if (!isSeq(contents)) {
    return [{ nodes: new FormNodes(contents), form }];
  }
  return contents.items.map((node, at) => ({
    nodes: new FormNodes(node),
    form: (form as unknown[])[at],
  }));
}

/**
 * Refuses duplicate keys. A "<<" with a text as value is an ordinary key, as there is nothing to
 * merge.
 */
function checkKeys(
  file: string,
  lines: LineCounter,
  document: Document.Parsed,
): void {
  visit(document, {
    Map: (_key, { items }) => {
      const keys = new Set<unknown>();
      for (const { key, value } of items as ParsedPair[]) {
        if (key.value === "<<" && isScalar(value)) key.type = "QUOTE_DOUBLE";
        if (keys.has(key.value)) {
          const { line } = lines.linePos(key.range[0]);
          throw unreadable(
            file,
            `Map keys must be unique at line ${line}: "${key.value}"`,
          );
        }
        keys.add(key.value);
      }
    },
  });
}

/** Converts all keys to strings. */
interface ParsedPair {
  readonly key: Scalar & { readonly range: [number] };
  readonly value: unknown;
}

function formOf(file: string, document: Document.Parsed): unknown {
  try {
    return yamlValue(document);
  } catch (error) {
    // The alias has no anchor.
    throw unreadable(file, messageOf(error));
  }
}

/** Where a field stands in the text of its pipeline, and how it is written there. */
interface Written {
  readonly placeOf: (field: string) => string;
  readonly sourceOf: (field: string) => string | undefined;
}

const noText: Written = { placeOf: () => "", sourceOf: () => undefined };

function readPipeline(
  file: string,
  { placeOf, sourceOf }: Written,
  form: unknown,
  requireGrant: RequireGrant | undefined,
): FilePipeline | ConveyorError {
  const { id } = { ...form as { readonly id?: unknown } };
  const what = typeof id === "string" && id !== ""
    ? `pipeline "${id}"`
    : "a pipeline";
  const refusal: FilePipeline["refusal"] = (found) => {
    const faults = found.map((each) => ({
      ...each,
      field: writtenPath(each.field, form),
    }));
    const told = faults.map(({ field, description }) =>
      `\n  ${placeOf(field)}${`${field} ${description}`.trimStart()}`
    );
    return new ConveyorError(
      Code.InvalidArgument,
      `Cannot accept ${what}:${told.join("")}`,
      { details: faults },
    );
  };
  const read = readForm<PipelineConfig>(
    pipelineType,
    form,
    sourceOf,
    file,
    requireGrant,
  );
  if (read.kind === "faulty") return refusal(read.faults);
  const plan = planOf(read.message), { config, faults } = plan;
  const all = config.id === "" ? [noId, ...faults] : faults;
  if (all.length > 0) return refusal(all);
  const { stages } = form as { stages: { function?: { file?: string } }[] };
  const functionFiles = stages.map((stage) => stage.function?.file);
  return { plan, config, functionFiles, refusal };
}

/**
 * The id tells which existing pipeline to update. Without it, every apply would create another one.
 */
const noId: FieldViolation = {
  field: "id",
  description: 'must be given, found ""',
};

function unreadable(file: string, reason: string): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot read the pipelines in ${file}: ${reason}`,
  );
}

function joined(errors: readonly ConveyorError[]): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    errors.map(({ message }) => message).join("\n"),
    { details: errors.flatMap(({ details }) => details) },
  );
}
