/** The objects of a sink, for the merge of its Parquet files. */
import { createHash } from "node:crypto";
import { Code } from "../../../base/errors.ts";
import { mergedObjectBytesMax, mergePartBytes } from "./limits.ts";
import { element, xmlText } from "../../parts/aws_xml.ts";
import type { MergeStore } from "../../parts/file_merger.ts";
import { type Answer, answerError, textOf } from "../../parts/http_answer.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { type Bucket, s3Error } from "./bucket.ts";
import type { S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";
import { abortUploads, upload, withRight } from "./upload.ts";

/** The folders that all keys of a sink begin with. The paths of the store are relative to them. */
export function rootOf({ prefix }: S3SinkOptions): string {
  return prefix.split("{{")[0]!.replace(/[^/]*$/, "");
}

export function objectStore(
  bucket: Bucket,
  options: S3SinkOptions,
): MergeStore {
  const root = rootOf(options);
  return {
    async read(path) {
      const request = { answerBytesMax: mergedObjectBytesMax };
      return ifFound(await bucket.send(root + path, request))?.body;
    },
    has: async (path) =>
      ifFound(await bucket.send(root + path, { method: "HEAD" })) !== undefined,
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

/** Without the right to list, a missing object has status 403. One with another customer key has 400. */
function ifFound(answer: Answer): Answer | undefined {
  if (answer.ok) return answer;
  if ([400, 403, 404].includes(answer.status)) return undefined;
  throw s3Error(answer);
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
