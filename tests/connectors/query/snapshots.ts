/** Runs a pipeline from a source with `snapshot` to a sink. */
import type { OnceFolder } from "../../fixtures/process/once_folder.ts";

export const eachTable = "{{metadata.table}}";

/** Returns the report as text. */
export async function copy(
  folder: OnceFolder,
  from: object,
  to: object,
  expected = 0,
): Promise<string> {
  folder.pipeline({ read: { connector: from }, write: { connector: to } });
  return JSON.stringify(await folder.once("", expected));
}
