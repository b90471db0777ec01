/** Finds how a source stage reads its input, so that `run` and `push` can read a file alike. */
import { specOf } from "../../../connectors/connectors.ts";
import { readOptions } from "../../../connectors/connector_options.ts";
import type { Facts } from "../../../connectors/shared/contract/facts.ts";
import {
  formatOfName,
  type ReadFormat,
  readFormats,
  type ReadOptions,
} from "../../../connectors/shared/formats/format.ts";
import { Faults } from "../../../core/topology/faults.ts";

export interface SourceReading {
  readonly options: ReadOptions;
  /** The format that the options set. */
  readonly format: ReadFormat | undefined;
  /** The format of the names that the source reads, if they show one. */
  readonly namedFormat: ReadFormat | undefined;
  readonly recordType: string;
  /** True if each record has the metadata `file` and `line`. */
  readonly readsFiles: boolean;
  readonly loadRowReader: Facts["loadRowReader"];
}

interface SourceOptions extends ReadOptions {
  readonly format?: string;
  readonly path?: string;
  readonly suffix?: string;
  readonly record_type: string;
}

/** Returns undefined for a connector that has no options for reading. */
export function sourceReading(
  { name, options: text }: { readonly name: string; readonly options: string },
): SourceReading | undefined {
  const faults = new Faults();
  const connector = { name, role: "source", options: text || "{}" } as const;
  const options = readOptions(connector, "", faults) as SourceOptions;
  if (!faults.none || !("skip_lines" in options)) return undefined;
  const { readsFiles = false, loadRowReader } = specOf(connector)!.facts(
    options,
    { pipelineId: "", stageId: "" },
  );
  return {
    options,
    format: options.records_at === undefined
      ? readFormats.find((format) => format === options.format)
      : "json",
    namedFormat: shownFormat(options.suffix ?? options.path ?? ""),
    recordType: options.record_type,
    readsFiles,
    loadRowReader,
  };
}

/** Any name stands for `text`, so that says nothing about the content. */
export function shownFormat(name: string): ReadFormat | undefined {
  const format = formatOfName(name);
  return format === "text" ? undefined : format;
}
