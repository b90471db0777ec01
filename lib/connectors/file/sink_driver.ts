/** The driver of the sink. It writes to its targets at once, or to drafts of them. */
import type { SinkDriver } from "../shared/contract/contract.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import type { FileSinkOptions } from "./definition.ts";
import { hasData, targetOf } from "./drafts/destination.ts";
import { DiskDestination } from "./drafts/disk_destination.ts";
import { checkDrafts, draftWriter } from "./drafts/draft_writer.ts";
import { namedTargets } from "./named_targets.ts";

const direct = namedTargets();

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options, stage) =>
    draftOption(options)
      ? checkDrafts(new DiskDestination(options), options, stage)
      : direct.check!(options, stage),
  hasData: (options) =>
    hasData(new DiskDestination(options), targetOf(options), options),
  open: (options, stage) =>
    draftOption(options)
      ? draftWriter(new DiskDestination(options), options, stage)
      : direct.open(options, stage),
};
