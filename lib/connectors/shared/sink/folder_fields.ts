/**
 * The fields that a source of files has added from the names of folders without being asked. A target that
 * was there before keeps its form, so they give it no new column.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { metadataList } from "../../../core/records/metadata_list.ts";

/** The metadata with the names of these fields, as a JSON array. */
export const folderColumnsName = "folder_columns";

export function folderFieldsOf(batch: BatchView, i: number): string[] {
  return metadataList(batch, i, folderColumnsName);
}

/** Those of all records. It is quick for a batch without any. */
export function folderFieldsIn(batch: BatchView): ReadonlySet<string> {
  const names = new Set<string>();
  if (batch.mayHaveMetadata(folderColumnsName)) {
    for (let i = 0; i < batch.count; i++) {
      for (const name of folderFieldsOf(batch, i)) names.add(name);
    }
  }
  return names;
}

/** `step` says how the target gets the column. */
export function folderFieldRefusal(
  field: string,
  target: string,
  step: string,
): Error {
  return new ConveyorError(
    Code.InvalidArgument,
    `The field ${
      quote(field)
    } comes from the name of a folder, and has no column in ${target}. ${step}, or give the source ${
      optionText("source", "folder_columns", false)
    }`,
  );
}
