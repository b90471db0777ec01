/** The options of `s3`. Credentials come from the options alone. */
import type { Spec, Uses } from "../../contract.ts";
import {
  choice,
  duration,
  flag,
  group,
  hostOf,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import { bulkBatch } from "../../parts/bulk_batch.ts";
import { datedName } from "../../parts/dated_name.ts";
import {
  columnsConflict,
  formats,
  readFields,
  writeFields,
} from "../format/options.ts";
import { headerValue, httpUrl, tlsConflict } from "../../parts/http_options.ts";
import { tls } from "../../parts/tls_option.ts";

const bucketFields = {
  bucket: text(
    'must be the name of a bucket, such as "orders"',
    (name) => /^[a-z\d][a-z\d._-]+[a-z\d]$/.test(name),
  ),
  endpoint: optional(httpUrl),
  region: optional(
    text(
      'must be a region such as "eu-west-1"',
      (name) => /^[\w-]+$/.test(name),
    ),
    "us-east-1",
  ),
  access_key_id: headerValue,
  secret_access_key: text(),
  session_token: optional(headerValue),
  tls: optional(tls),
};

export type BucketOptions = ValueOf<
  ReturnType<typeof group<typeof bucketFields>>
>;

/** The URL of the bucket, without a final slash. */
export function bucketUrl({ endpoint, bucket, region }: BucketOptions): string {
  if (endpoint !== undefined) return `${endpoint.replace(/\/$/, "")}/${bucket}`;
  const host = `s3.${region}.amazonaws.com`;
  // Amazon's certificate does not cover a name with dots.
  return bucket.includes(".")
    ? `https://${host}/${bucket}`
    : `https://${bucket}.${host}`;
}

/** A URL drops the parts `.` and `..`, so it would name another object. */
export function fitsUrl(key: string): boolean {
  return key.isWellFormed() && !/(^|\/)\.\.?(\/|$)/.test(key);
}

function uses(options: BucketOptions): Uses {
  return { hosts: [hostOf(bucketUrl(options))] };
}

const sinkOptions = group(
  {
    ...bucketFields,
    prefix: optional(
      datedName('must be a text without the folders "." and ".."', fitsUrl),
      "",
    ),
    format: optional(choice(...formats), "jsonl"),
    gzip: optional(flag, false),
    ...writeFields,
  },
  (options) =>
    tlsConflict(options.endpoint, options.tls) ?? columnsConflict(options),
);

export type S3SinkOptions = ValueOf<typeof sinkOptions>;

export const s3Sink: Spec<S3SinkOptions> = {
  options: sinkOptions,
  uses,
  batch: () => bulkBatch(5_000),
};

const sourceOptions = group({
  ...bucketFields,
  prefix: optional(text("must be a text", () => true), ""),
  suffix: optional(text(), ""),
  poll: optional(duration(10, 86_400_000), 10_000),
  format: optional(choice(...formats)),
  ...readFields,
}, ({ endpoint, tls }) => tlsConflict(endpoint, tls));

export type S3SourceOptions = ValueOf<typeof sourceOptions>;

export const s3Source: Spec<S3SourceOptions> = { options: sourceOptions, uses };
