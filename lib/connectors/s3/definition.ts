/** Defines `s3`. */
import {
  type BinaryName,
  binaryNames,
} from "../shared/formats/binary_format.ts";
import { extensionOf, type Format, formats } from "../shared/formats/format.ts";
import type { Breach } from "../../core/topology/faults.ts";
import { countIn, plural, wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { StageName } from "../shared/contract/contract.ts";
import type { Facts, Uses } from "../shared/contract/facts.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import {
  draftConflict,
  draftFacts,
  draftFields,
} from "../file/drafts/options.ts";
import {
  binaryConflict,
  blockFacts,
  cellFacts,
  columnFacts,
  columnsConflict,
  compressionFields,
  fileCompression,
  lakeFields,
  needsJson,
  readFields,
  setFacts,
  tablesField,
  writeFields,
} from "../shared/files/format_options.ts";
import {
  infersColumns,
  parquetConflict,
  parquetFields,
  parquetTakesBlocks,
} from "../shared/files/parquet_options.ts";
import { partitionField } from "../shared/files/partitions.ts";
import {
  headerValue,
  httpsField,
  httpUrl,
  tlsConflict,
} from "../shared/http/http_options.ts";
import {
  awsHost,
  awsLoginConflict,
  awsLoginFields,
  awsLoginWays,
  awsRegion,
  awsUses,
} from "../shared/login/aws_options.ts";
import {
  nameOption,
  templateText,
} from "../shared/placeholders/name_option.ts";
import {
  choice,
  duration,
  flag,
  group,
  hostOf,
  integer,
  optional,
  required,
  secret,
  text,
  type ValueOf,
  type ValuesOf,
} from "../shared/contract/option.ts";
import {
  type DataLocation,
  type Loop,
  loopBy,
  serverOf,
} from "../shared/contract/data_location.ts";
import { fileSchemaField, withSchemaUses } from "../shared/schemas/options.ts";
import { bulkBatch } from "../shared/sink/bulk_batch.ts";
import { sinkFormat } from "../file/definition.ts";
import { selectionOf } from "./key_selection.ts";
import { uploadPartBytesMax, uploadPartBytesMin } from "./limits.ts";
import type { Input } from "../shared/contract/input.ts";

const bucketFields = {
  bucket: required(
    text(
      'must be the name of a bucket, such as "orders"',
      (name) => /^[a-z\d][a-z\d._-]+[a-z\d]$/.test(name),
    ),
    "The name of the bucket.",
  ),
  endpoint: optional(
    httpUrl,
    "The URL of another server. The bucket is added as a path.",
    { unset: "Amazon's, by `region`" },
  ),
  virtual_host: optional(
    flag,
    "Adds the bucket to the host of `endpoint`, as Alibaba and Tencent require.",
    { default: false },
  ),
  region: optional(awsRegion, "The region of the bucket.", {
    default: "us-east-1",
  }),
  ...awsLoginFields,
  profile: optional(
    text(),
    "In place of keys, and not on a router: a profile of `~/.aws`.",
  ),
  instance_role: optional(
    flag,
    "In place of keys, and not on a router: the role of the EC2 instance.",
    { default: false },
  ),
  anonymous: optional(
    flag,
    "In place of keys: no login, for a public bucket.",
    {
      default: false,
    },
  ),
  customer_key: secret(
    optional(
      text(
        'must be 32 bytes as Base64, as from "openssl rand -base64 32"',
        (key) => /^[A-Za-z\d+/]{43}=$/.test(key),
      ),
      "Your own key for all objects (SSE-C): 32 bytes as Base64. It needs `https://`.",
    ),
  ),
  tls: httpsField,
};

export type BucketOptions = ValuesOf<typeof bucketFields>;

export const loginWays = [
  ...awsLoginWays,
  "profile",
  "instance_role",
  "anonymous",
];

/** The URL of the bucket, without a final slash. */
export function bucketUrl(
  { endpoint, virtual_host, bucket, region }: BucketOptions,
): string {
  if (endpoint !== undefined) {
    const server = endpoint.replace(/\/$/, "");
    return virtual_host
      ? server.replace("://", `://${bucket}.`)
      : `${server}/${bucket}`;
  }
  const host = awsHost("s3", region);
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
  const { hosts, paths } = awsUses(options);
  return { hosts: [hostOf(bucketUrl(options)), ...hosts], paths };
}

function bucketConflict(options: BucketOptions): Breach | undefined {
  if (options.customer_key && options.endpoint?.startsWith("http://")) {
    const rule =
      'has "customer_key", which needs an "endpoint" that begins with https://';
    return { rule, found: "http://" };
  }
  return awsLoginConflict(options, loginWays) ??
    tlsConflict(options.endpoint, options.tls);
}

const sinkFields = {
  ...bucketFields,
  prefix: optional(
    nameOption(
      templateText(
        'must be a text without the folders "." and ".."',
        fitsUrl,
      ),
    ),
    "The start of each key. It can have [placeholders](../connectors.md#placeholders): `logs/{{date}}/`.",
    { readAs: "" },
  ),
  key: optional(
    nameOption(templateText(
      'must name an object, without the folders "." and ".."',
      (key) => fitsUrl(key) && /[^/]$/.test(key),
    )),
    "In place of `prefix`: one object, whose name gives the format. It needs `replace` or `require_empty`.",
  ),
  format: optional(
    choice(...formats, ...binaryNames),
    "The format of the objects.",
    {
      default: "jsonl",
    },
  ),
  ...compressionFields,
  ...writeFields,
  value_schema: fileSchemaField,
  partition_by: partitionField,
  ...parquetFields,
  ...draftFields,
  part_bytes: optional(
    integer(uploadPartBytesMin, uploadPartBytesMax),
    "A larger object is a multipart upload, with parts of this size.",
    { unset: "none; 8 MiB for a merged file" },
  ),
  encryption: optional(
    choice("s3", "kms"),
    "Asks for encryption with a key of S3 (SSE-S3) or of KMS (SSE-KMS).",
    { unset: "the bucket's" },
  ),
  kms_key_id: optional(headerValue, "The id or ARN of the key for `kms`.", {
    unset: "the account's key for S3",
  }),
};

const sinkOptions = group(sinkFields, (options) => {
  if (options.encryption && options.customer_key) {
    return 'must have either "encryption" or "customer_key"';
  }
  if (options.kms_key_id && options.encryption !== "kms") {
    return 'has "kms_key_id", which needs "encryption: kms"';
  }
  const written = { ...options, format: objectFormat(options) };
  return bucketConflict(options) ?? draftConflict(options) ??
    placeConflict(written) ??
    binaryConflict(written) ?? parquetConflict(options, written.format) ??
    columnsConflict(written);
});

export type S3SinkOptions = ValueOf<typeof sinkOptions>;

/** The name of one object wins over the default. */
export function objectFormat(
  { key: path, format }: {
    key: string | undefined;
    format: Format | BinaryName;
  },
): Format | BinaryName {
  const named = sinkFormat({ format: undefined, path });
  return format === "jsonl" && named !== "text" ? named : format;
}

function placeConflict(
  options: ValuesOf<typeof sinkFields>,
): string | undefined {
  const { key, prefix, format } = options, option = draftOption(options);
  if (key === undefined) {
    // Otherwise the prefix can be the start of another sink's prefix.
    return option && /[^/]$/.test(prefix)
      ? `has "${option}", which needs a "prefix" that ends with "/"`
      : undefined;
  }
  if (prefix) return 'must have either "prefix" or "key"';
  if (!option) {
    return 'has "key", but S3 cannot add to an object: set "replace", or use "prefix"';
  }
  const packed = format === "parquet" ? [] : ["gzip", "compression"] as const;
  const name = (["partition_by", "rewrite", ...packed] as const).find((it) =>
    options[it]
  );
  if (name) return `has "${name}", which needs "prefix"`;
  if (format === "avro") return 'has the format avro, which needs "prefix"';
}

export const s3Sink: Spec<S3SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink_driver.ts", import.meta.url)),
  facts: (options, stage) =>
    sinkFacts({ ...options, format: objectFormat(options) }, stage),
};

function sinkFacts(
  options: S3SinkOptions,
  { pipelineId, stageId }: StageName,
): Facts {
  return {
    ...columnFacts(options.format, options),
    uses: withSchemaUses(options, uses(options)),
    writes: {
      servers: [serverOf(bucketUrl(options))],
      name: options.key ?? options.prefix,
      ending: options.key ??
        extensionOf(options.format, fileCompression(options)),
    },
    needsJson: needsJson(options.format),
    batch: bulkBatch(5_000, options),
    worksBetweenWrites: options.format === "parquet",
    hasTypedColumns: options.format === "parquet" && infersColumns(options),
    ...parquetTakesBlocks(options, objectFormat(options)) &&
      { takesBlocks: true },
    replacesBy: [],
    keyScope: `the objects of "${pipelineId}/${stageId}"`,
    ...draftFacts(
      options,
      options.key ? "object" : "prefix",
      `${options.bucket}/${options.key ?? options.prefix}`,
    ),
  };
}

const sourceOptions = group(
  {
    ...bucketFields,
    path: optional(
      text(),
      "An object, a folder or a pattern, as the `path` of a [file source](file.md#source-options).",
    ),
    prefix: optional(
      text("must be a text", () => true),
      "In place of `path`: only keys that begin with this text are read.",
      { readAs: "" },
    ),
    suffix: optional(
      text(),
      "Only keys that end with this text are read.",
      { readAs: "" },
    ),
    poll: optional(duration(10, 86_400_000), "The pause between listings.", {
      default: "10s",
    }),
    tables: { ...tablesField, help: `${tablesField.help} It needs \`path\`.` },
    ...lakeFields,
    ...readFields,
  },
  (options) =>
    options.path && options.prefix
      ? 'must have either "path" or "prefix"'
      : options.tables && !options.path
      ? 'has "tables", which needs "path"'
      : bucketConflict(options),
);

export type S3SourceOptions = ValueOf<typeof sourceOptions>;

export const s3Source: Spec<S3SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options) => ({
    ...setFacts(options),
    ...blockFacts(options),
    ...cellFacts(options, options.suffix || options.path),
    uses: uses(options),
    input: options.tables ? undefined : inputOf(options),
    reads: {
      servers: [serverOf(bucketUrl(options))],
      loopWith: (written) => loopWith(options, written),
    },
    gives: options.format === "text" ? "text" : "data",
    readsFiles: true,
    lacksKeys: true,
  }),
  words: wordsBy([/^s3:(\S+) \S+ (\S*)(?: \S+ \d+ (\d+))?$/, objectsWords]),
};

export const s3: Connector = {
  name: "s3",
  summary: "Reads and writes objects in Amazon S3 or a compatible server.",
  libraries: ["aws4fetch"],
  source: s3Source,
  sink: s3Sink,
  peek: {},
};

function inputOf(options: S3SourceOptions): Input {
  const { bucket, path, prefix, suffix } = options;
  return {
    servers: [serverOf(bucketUrl(options))],
    kind: "path",
    names: [`${bucket}/${path?.replace(/\/$/, "") ?? `${prefix}*${suffix}`}`],
    selection: { path, prefix, suffix },
  };
}

function loopWith(
  options: S3SourceOptions,
  { name, ending = "" }: DataLocation,
): Loop | false {
  const { path, prefix, suffix } = options;
  if (path !== undefined) {
    const key = name === ending ? name : `${name}0${ending}`;
    return selectionOf(options).fits(key) && loopBy("path", path);
  }
  return name.startsWith(prefix) && ending.endsWith(suffix) && {
    wayOut: `give the source a "prefix" that "${name}" does not begin with`,
    isCertain: true,
  };
}

function objectsWords(spans: string, versions: string, line?: string): string {
  const read = versions.split(",").filter((each) => /[^!]$/.test(each));
  const whole = plural(countIn(spans) + read.length, "whole object");
  return line === undefined
    ? `after ${whole}`
    : `after ${whole}, and ${plural(Number(line), "line")} of the next`;
}
