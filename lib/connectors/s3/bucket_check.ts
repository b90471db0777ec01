/**
 * The check of an `s3` sink at `apply`. It uploads an empty object with a wrong checksum. A server
 * checks the rights, the policy and the encryption first, and then refuses the object.
 */
import { systemClock } from "../../base/clock.ts";
import { extensionOf } from "../shared/formats/format.ts";
import { fileCompression } from "../shared/files/format_options.ts";
import { refuseWebPage } from "../shared/http/http_answer.ts";
import {
  isRecordTime,
  timeText,
} from "../shared/placeholders/record_values.ts";
import {
  filledIn,
  fixedStart,
  templateOf,
} from "../shared/placeholders/template.ts";
import {
  type Bucket,
  errorName,
  isAboutChecksum,
  isNotImplemented,
  md5Header,
  s3Error,
} from "./bucket.ts";
import type { S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";

/** Throws if the sink can store nothing. Returns warnings. */
export async function checkBucket(
  bucket: Bucket,
  options: S3SinkOptions,
): Promise<readonly string[]> {
  const listing = await bucket.probe(fixedStart(options.prefix));
  // Only a merge needs the right to list.
  if (!listing.ok && errorName(listing) !== "AccessDenied") {
    throw s3Error(listing);
  }
  const warnings = await tryUpload(bucket, options);
  return listing.ok || !options.merge ? warnings : [
    ...warnings,
    `Cannot list the bucket "${options.bucket}": ${
      s3Error(listing).message
    }; "merge" needs s3:ListBucket`,
  ];
}

async function tryUpload(
  bucket: Bucket,
  options: S3SinkOptions,
): Promise<readonly string[]> {
  const prefix = filledIn(
    options.prefix,
    (name) => isRecordTime(name) ? timeText(name, systemClock.nowMs()) : "_",
  );
  // Readers of lakes leave out a name that begins with "_".
  const key = `${prefix}_conveyor-check-${crypto.randomUUID().slice(-12)}${
    extensionOf(options.format, fileCompression(options))
  }`;
  const send = (condition: Record<string, string>) =>
    bucket.send(key, {
      method: "PUT",
      headers: {
        ...encryptionHeaders(options),
        ...md5Header(Uint8Array.of(0)),
        ...condition,
      },
      body: new Uint8Array(0),
    });
  // A policy can demand the condition, and a server can lack it.
  let answer = await send({ "if-none-match": "*" });
  if (isNotImplemented(answer)) answer = await send({});
  if (isAboutChecksum(answer)) return [];
  if (refuseWebPage(answer, "endpoint").ok) {
    const removal = await bucket.send(key, { method: "DELETE" });
    return removal.ok ? [] : [
      `The server ignores checksums, so the check has left the empty object "${key}". Delete it`,
    ];
  }
  const error = s3Error(answer);
  // A policy can allow only the keys that the values of the records make.
  const hasOtherKeys = options.partition_by !== undefined ||
    !templateOf(options.prefix).names.every(isRecordTime);
  if (hasOtherKeys && answer.status === 403) {
    return [`Cannot upload a key such as "${key}": ${error.message}`];
  }
  throw error;
}
