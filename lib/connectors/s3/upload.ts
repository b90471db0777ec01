/**
 * Creates an object with one request, or in parts. An object appears whole or not at all, and replaces
 * another only if the caller names its version.
 *
 * S3 keeps the parts of an unfinished upload, and charges for them. So a failed upload is aborted. If
 * that fails too, or the router dies, the next upload of the key aborts it first. The usual rights
 * to write do not allow an abort, and then the parts stay.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import type { Chunks } from "../shared/files/folder_store.ts";
import {
  type Answer,
  answerError,
  isTemporary,
  refuseWebPage,
  textOf,
} from "../shared/http/http_answer.ts";
import type { HttpRequest } from "../shared/http/http_client.ts";
import { element, xmlText } from "../shared/login/aws_xml.ts";
import type { Retry } from "../file/drafts/destination.ts";
import { type Bucket, errorName, isNotImplemented, s3Error } from "./bucket.ts";

/** Time to abort an upload that has failed. Then the next upload of its key aborts it. */
const uploadAbortMs = 2_000;

type Call = Pick<HttpRequest, "signal" | "deadlineMs">;

/** Sends the request that makes the object appear, with these further headers. */
type Finish = (condition: NewObject["headers"]) => Promise<Answer>;

export interface NewObject {
  readonly key: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Each chunk is valid until the next one. */
  readonly chunks: Chunks;
  /** A larger object is uploaded in parts of this size. */
  readonly partBytes: number;
  /** The ETag of the object that it replaces. */
  readonly replaces?: string;
}

/** Returns false if the key exists, or with `replaces`, if that version is gone. */
export async function upload(
  bucket: Bucket,
  { key, headers, chunks, partBytes, replaces }: NewObject,
  call: Call,
): Promise<boolean> {
  const finish = (send: Finish) => finished(bucket, key, replaces, send, call);
  let uploadId: string | undefined;
  let isCreated = false;
  try {
    const etags: string[] = [];
    for await (const { body, isLast } of partsOf(chunks, partBytes)) {
      const put = { body, ...call };
      if (isLast && uploadId === undefined) {
        return await finish((condition) =>
          bucket.put(key, { ...put, headers: { ...headers, ...condition } })
        );
      }
      if (uploadId === undefined) await abortUploads(bucket, key, call);
      uploadId ??= await begin(bucket, key, headers, call);
      await addPart(bucket, key, uploadId, etags, put);
    }
    return isCreated = await finish((condition) =>
      complete(bucket, key, uploadId!, etags, condition, call)
    );
  } finally {
    if (uploadId !== undefined && !isCreated) {
      await giveUp(bucket, key, uploadId);
    }
  }
}

/** An upload that has all its parts. `complete` replaces any object with its key. */
export interface HeldUpload {
  complete(): Promise<void>;
  abort(): Promise<void>;
}

export async function heldUpload(
  bucket: Bucket,
  { key, headers, chunks, partBytes }: NewObject,
  retry: Retry,
): Promise<HeldUpload> {
  const id = await retry(() => begin(bucket, key, headers, {}));
  const etags: string[] = [], abort = () => giveUp(bucket, key, id);
  try {
    for await (const { body } of partsOf(chunks, partBytes)) {
      await retry(() => addPart(bucket, key, id, etags, { body }));
    }
  } catch (error) {
    await abort();
    throw error;
  }
  return {
    async complete() {
      const answer = await retry(() =>
        complete(bucket, key, id, etags, {}, {})
      );
      if (!answer.ok) throw s3Error(answer);
    },
    abort,
  };
}

async function addPart(
  bucket: Bucket,
  key: string,
  uploadId: string,
  etags: string[],
  put: Call & { readonly body: Uint8Array },
): Promise<void> {
  const partNumber = `${etags.length + 1}`;
  const answer = await bucket.put(key, put, { partNumber, uploadId });
  if (!answer.ok) throw s3Error(answer);
  etags.push(answer.headers.get("etag") ?? "");
}

async function giveUp(bucket: Bucket, key: string, id: string): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + uploadAbortMs;
  await abort(bucket, key, id, { deadlineMs }).catch(() => {});
}

/** Aborts all unfinished uploads of a key, or of the keys with this start that `isOwn` accepts. */
export async function abortUploads(
  bucket: Bucket,
  key: string,
  call: Call,
  isOwn = (found: string): boolean => found === key,
): Promise<void> {
  const answer = await bucket.ask({ uploads: "", prefix: key }, call);
  if (errorName(answer) === "AccessDenied") return;
  if (!answer.ok) throw s3Error(answer);
  for (const entry of textOf(answer).split("<Upload>").slice(1)) {
    const found = element(entry, "Key"), id = element(entry, "UploadId");
    if (isOwn(found)) await abort(bucket, found, id, call);
  }
}

/** All parts but the last have the same size, which some servers require. */
async function* partsOf(
  chunks: Chunks,
  partBytes: number,
): AsyncGenerator<{ readonly body: Uint8Array; readonly isLast: boolean }> {
  if (Array.isArray(chunks) && chunks.length === 1) {
    const [body] = chunks;
    if (body.length <= partBytes) return yield { body, isLast: true };
  }
  // One buffer serves all parts. A new buffer for each part would wait for a rare collection.
  const part = new ByteWriter();
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (part.length === partBytes) {
        yield { body: part.written, isLast: false };
        part.length = 0;
      }
      part.raw(chunk.subarray(at, at += partBytes - part.length));
    }
  }
  yield { body: part.written, isLast: true };
}

async function begin(
  bucket: Bucket,
  key: string,
  headers: NewObject["headers"],
  call: Call,
): Promise<string> {
  const request = { method: "POST", headers, ...call };
  const answer = await bucket.send(key, request, { uploads: "" });
  const uploadId = element(textOf(answer), "UploadId");
  if (!answer.ok || uploadId === "") throw s3Error(answer);
  return uploadId;
}

async function complete(
  bucket: Bucket,
  key: string,
  uploadId: string,
  etags: readonly string[],
  condition: NewObject["headers"],
  call: Call,
): Promise<Answer> {
  const parts = etags.map((etag, n) =>
    `<Part><PartNumber>${n + 1}</PartNumber>` +
    `<ETag>${xmlText(etag)}</ETag></Part>`
  ).join("");
  const body = new TextEncoder().encode(
    `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`,
  );
  const request = { method: "POST", headers: condition, body, ...call };
  const answer = await bucket.send(key, request, { uploadId });
  // S3 sends status 200 before it joins the parts, and reports a failure in the body.
  const xml = textOf(answer);
  if (!answer.ok || xml.includes("<CompleteMultipartUploadResult")) {
    return answer;
  }
  const name = element(xml, "Code") || "no result";
  throw answerError(
    answer,
    Code.Unavailable,
    `${name} at the end of an upload`,
  );
}

/** Returns false if the condition of the upload does not hold. */
async function finished(
  bucket: Bucket,
  key: string,
  replaces: string | undefined,
  send: Finish,
  call: Call,
): Promise<boolean> {
  if (replaces !== undefined) {
    const answer = await send({ "if-match": replaces });
    if (answer.status === 403 || isNotImplemented(answer)) {
      throw new ConveyorError(Code.PermissionDenied, s3Error(answer).message);
    }
    return errorName(answer) !== "NoSuchKey" && wasCreated(answer);
  }
  if (bucket.hasConditions) {
    const answer = await send({ "if-none-match": "*" });
    if (!isNotImplemented(answer)) return wasCreated(answer);
  }
  const found = await bucket.send(key, { method: "HEAD", ...call });
  if (isTemporary(found.status)) throw s3Error(found);
  if (found.ok) return false;
  const isCreated = wasCreated(await send({}));
  bucket.hasConditions = false;
  return isCreated;
}

function wasCreated(answer: Answer): boolean {
  // MinIO has no status 412 for an object with a customer key, if the request has no key.
  const exists = answer.status === 412 || answer.status === 400 &&
      textOf(answer).includes("The object was stored using");
  if (!answer.ok && !exists) throw s3Error(answer);
  return refuseWebPage(answer, "endpoint").ok;
}

async function abort(
  bucket: Bucket,
  key: string,
  uploadId: string,
  call: Call,
): Promise<void> {
  const request = { method: "DELETE", ...call };
  const answer = await bucket.send(key, request, { uploadId });
  if (answer.ok || /^(NoSuchUpload|AccessDenied)$/.test(errorName(answer))) {
    return;
  }
  throw s3Error(answer);
}
