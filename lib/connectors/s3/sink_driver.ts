/** The driver of the sink. It writes objects at once, or drafts of them on the local disk. */
import type { SinkDriver } from "../shared/contract/contract.ts";
import { withSnapshot } from "../shared/placeholders/snapshot_writer.ts";
import { openTargetSet } from "../shared/placeholders/target_set.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import type { FileSinkOptions } from "../file/definition.ts";
import { hasData } from "../file/drafts/destination.ts";
import { checkDrafts, draftWriter } from "../file/drafts/draft_writer.ts";
import { BucketDestination } from "./bucket_destination.ts";
import { objectFormat, type S3SinkOptions } from "./definition.ts";
import { driver as objects, prefixNaming } from "./sink.ts";

const direct = withSnapshot(objects, {
  naming: prefixNaming,
  template: ({ prefix }) => prefix,
  optionsFor: (options, prefix) => ({ ...options, prefix }),
}, (setups) => openTargetSet({ open: objects.open }, setups));

export const driver: SinkDriver<S3SinkOptions> = {
  async check(options, stage) {
    if (!draftOption(options)) return await direct.check!(options, stage);
    const prefix = options.key?.replace(/[^/]*$/, "") ?? options.prefix;
    await using bucket = new BucketDestination(options, stage);
    if (options.key) await bucket.refuseFolder(options.key);
    return [
      ...await direct.check!({ ...options, prefix }, stage),
      ...await checkDrafts(bucket, asFiles(options), stage),
    ];
  },
  async hasData(options, stage) {
    await using bucket = new BucketDestination(options, stage);
    return await hasData(bucket, options.prefix, asFiles(options));
  },
  open: (options, stage) =>
    draftOption(options)
      ? draftWriter(
        new BucketDestination(options, stage),
        asFiles(options),
        stage,
      )
      : direct.open(options, stage),
};

function asFiles(options: S3SinkOptions): FileSinkOptions {
  const { key: path, prefix } = options;
  const folder = path === undefined ? prefix : undefined;
  return { ...options, path, folder, format: objectFormat(options) };
}
