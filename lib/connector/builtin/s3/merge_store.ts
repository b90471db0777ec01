/** The objects of a sink, for the merge of its Parquet files. */
import { createHash } from "node:crypto";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { mediaTypes } from "../../../formats/format.ts";
import type { MergeStore } from "../../files/file_merger.ts";
import { type Answer, answerError, textOf } from "../../http/http_answer.ts";
import type { HttpRequest } from "../../http/http_client.ts";
import { element, xmlText } from "../../login/aws_xml.ts";
import { fixedStart } from "../../names/template.ts";
import { type Bucket, s3Error } from "./bucket.ts";
import type { S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";
import { mergedObjectBytesMax, mergePartBytes } from "./limits.ts";
import { abortUploads, upload, withRight } from "./upload.ts";

/** The folders that all keys of a sink begin with. The paths of the store are relative to them. */
export function rootOf({ prefix }: S3SinkOptions): string {
  return fixedStart(prefix).replace(/[^/]*$/, "");
}

export function objectStore(
  bucket: Bucket,
  options: S3SinkOptions,
): MergeStore {
  const root = rootOf(options);
  return {
    async read(path) {
      const request = { answerBytesMax: mergedObjectBytesMax };
      return (await found(bucket, root + path, request))?.body;
    },
    has: async (path) =>
      await found(bucket, root + path, { method: "HEAD" }) !== undefined,
    async write(path, chunks, signal) {
      await upload(bucket, {
        key: root + path,
        headers: {
          ...encryptionHeaders(options),
          ...path.endsWith(".parquet") &&
            { "content-type": mediaTypes.parquet },
        },
        chunks,
        partBytes: options.part_bytes ?? mergePartBytes,
      }, { signal });
    },
    discard: (path) => abortUploads(bucket, root + path, {}),
    remove: (paths) => removeAll(bucket, paths.map((path) => root + path)),
  };
}

/**
 * Undefined only if a listing proves that the object is missing. A status does not: S3 can answer 403 for
 * a missing object and for old keys, and a proxy can answer 404 or 200 for any object.
 */
async function found(
  bucket: Bucket,
  key: string,
  request: HttpRequest,
): Promise<Answer | undefined> {
  const answer = await bucket.send(key, request);
  if (answer.ok && answer.headers.has("etag")) return answer;
  if (answer.status === 403 || answer.status === 404) {
    const listing = await bucket.probe(key), xml = textOf(listing);
    if (!xml.includes("</ListBucketResult>")) {
      throw withRight(listing, "s3:ListBucket");
    }
    if (!xml.includes("<Contents>")) return undefined;
  }
  const { code, message } = s3Error(answer);
  throw new ConveyorError(code, `Cannot read "${key}": ${message}`);
}

/** One request deletes all, so readers see both copies of the records only for a moment. */
async function removeAll(
  bucket: Bucket,
  keys: readonly string[],
): Promise<void> {
  const objects = keys.map((key) =>
    `<Object><Key>${xmlText(key)}</Key></Object>`
  ).join("");
  const body = new TextEncoder().encode(
    `<Delete><Quiet>true</Quiet>${objects}</Delete>`,
  );
  const answer = await bucket.ask({ delete: "" }, {
    method: "POST",
    headers: { "content-md5": createHash("md5").update(body).digest("base64") },
    body,
  });
  if (!answer.ok) throw withRight(answer, "s3:DeleteObject");
  const xml = textOf(answer), name = element(xml, "Code");
  if (xml.includes("<DeleteResult") && name === "") return;
  throw answerError(
    answer,
    Code.FailedPrecondition,
    `${name || "no result"} for a delete; "merge" needs s3:DeleteObject`,
  );
}
