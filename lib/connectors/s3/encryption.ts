/** The headers that make S3 encrypt an object, or decrypt it. */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { BucketOptions, S3SinkOptions } from "./definition.ts";

type HeaderValues = Readonly<Record<string, string>>;

const start = "x-amz-server-side-encryption";

/** For the request that begins an object. S3 refuses these headers in other requests. */
export function encryptionHeaders(
  { encryption, kms_key_id }: S3SinkOptions,
): HeaderValues {
  return {
    ...encryption && { [start]: encryption === "kms" ? "aws:kms" : "AES256" },
    ...kms_key_id && { [`${start}-aws-kms-key-id`]: kms_key_id },
  };
}

/** For each request that reads or writes an object, because S3 does not keep this key. */
export function customerKeyHeaders(
  { customer_key: key }: BucketOptions,
): HeaderValues {
  if (key === undefined) return {};
  return {
    [`${start}-customer-algorithm`]: "AES256",
    [`${start}-customer-key`]: key,
    [`${start}-customer-key-md5`]: createHash("md5")
      .update(Buffer.from(key, "base64")).digest("base64"),
  };
}
