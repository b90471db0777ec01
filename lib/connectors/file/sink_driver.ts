/** The driver of the sink. It writes to its targets at once, or to drafts of them. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { realPath } from "../../base/real_path.ts";
import type { SinkDriver } from "../shared/contract/contract.ts";
import { hasPlaceholder } from "../shared/placeholders/template.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import type { FileSinkOptions } from "./definition.ts";
import { hasData, targetOf } from "./drafts/destination.ts";
import { DiskDestination } from "./drafts/disk_destination.ts";
import { checkDrafts, draftWriter } from "./drafts/draft_writer.ts";
import { lacksFirstRows, partsFolder, pathsWithParts } from "./named_paths.ts";
import { namedTargets } from "./named_targets.ts";

const direct = namedTargets();

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options, stage) =>
    draftOption(options)
      ? checkDrafts(new DiskDestination(options), options, stage)
      : direct.check!(options, stage),
  hasData(options, { run }) {
    if (run && options.path !== undefined) requireFirstRows(options.path);
    return hasData(new DiskDestination(options), targetOf(options), options);
  },
  open: (options, stage) =>
    draftOption(options)
      ? draftWriter(new DiskDestination(options), options, stage)
      : direct.open(options, stage),
};

/** Throws DataLoss if only the hidden parts of a Parquet file are left. They are neither its rows nor an empty target. */
function requireFirstRows(template: string): void {
  const paths = hasPlaceholder(template)
    ? pathsWithParts(template)
    : [realPath(template)];
  const path = paths.find(lacksFirstRows);
  if (path === undefined) return;
  throw new ConveyorError(
    Code.DataLoss,
    `The file ${quote(path)} of an unfinished run is gone, and ${
      quote(partsFolder(path))
    } has only its last rows. Put the file back. Or delete that folder, and the next run names the reset if it needs one`,
  );
}
