/** Sends signed requests to one bucket, and learns from the answers what its server needs. */
import { createHash } from "node:crypto";
import { AwsV4Signer } from "aws4fetch";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  isTemporary,
  refuseWebPage,
  textOf,
} from "../shared/http/http_answer.ts";
import { HttpClient, type HttpRequest } from "../shared/http/http_client.ts";
import { httpErrorCharsMax } from "../shared/http/limits.ts";
import type { AwsCredentials } from "../shared/login/aws_credentials.ts";
import { escaped } from "../shared/login/aws_options.ts";
import { element } from "../shared/login/aws_xml.ts";
import { type BucketOptions, bucketUrl } from "./definition.ts";
import { customerKeyHeaders } from "./encryption.ts";

export interface ListedObject {
  readonly key: string;
  readonly etag: string;
  readonly size: number;
  readonly modifiedMs: number;
}

type Query = Readonly<Record<string, string>>;

const aboutOldKeys = new Set([
  "ExpiredToken",
  "InvalidAccessKeyId",
  "InvalidToken",
  "InvalidTokenId",
  "TokenRefreshRequired",
]);

const aboutRegion = new Set([
  "AuthorizationHeaderMalformed",
  "IllegalLocationConstraintException",
]);

/** An answer that denies a request says what the user can do. */
type S3Answer = Answer & { readonly wayOut?: string };

/** The login lacks a right. */
export class Denied extends ConveyorError {}

/** The server sends other bytes of an object than a request names. */
export class WrongRange extends ConveyorError {}

export class Bucket implements Disposable {
  /** False once the server has refused `If-None-Match`, as Backblaze B2 does. */
  hasConditions = true;
  #options: BucketOptions;
  readonly #credentials: AwsCredentials;
  readonly #client: HttpClient;
  /** A bucket with Object Lock needs `Content-MD5`. Other buckets are spared its time. */
  #needsMd5 = false;
  /** The last object that the server has unpacked for a request without `Accept-Encoding: gzip`. */
  #packedKey: string | undefined;
  /** The methods whose last request was allowed without a login. */
  readonly #publicMethods = new Set<string>();

  constructor(options: BucketOptions, credentials: AwsCredentials) {
    this.#options = options;
    this.#credentials = credentials;
    this.#client = new HttpClient(options);
  }

  /** Sends a request about one object. */
  send(key: string, request: HttpRequest, query: Query = {}): Promise<Answer> {
    const path = key.split("/").map(escaped).join("/");
    const own = request.method === "DELETE"
      ? {}
      : customerKeyHeaders(this.#options);
    return this.#send(`/${path}`, query, {
      ...request,
      headers: { ...request.headers, ...own },
    });
  }

  /** Uploads an object or a part. */
  async put(
    key: string,
    request: HttpRequest & { readonly body: Uint8Array },
    query: Query = {},
  ): Promise<Answer> {
    const hasMd5 = this.#needsMd5;
    const headers = {
      ...hasMd5 && md5Header(request.body),
      ...request.headers,
    };
    const put = { ...request, method: "PUT", headers };
    const answer = await this.send(key, put, query).catch((error) => {
      // A server that refuses a large body can close the connection before its answer is read.
      this.#needsMd5 = true;
      throw error;
    });
    if (hasMd5 || !isAboutChecksum(answer)) return answer;
    this.#needsMd5 = true;
    return await this.put(key, request, query);
  }

  /** Reads bytes as they are stored. The range must lie in the object. A success has exactly these bytes. */
  async range(
    key: string,
    byte: number,
    length: number,
    request: HttpRequest,
  ): Promise<Answer> {
    const range = `bytes=${byte}-${byte + length - 1}`;
    const isPacked = key === this.#packedKey;
    const answer = await this.send(key, {
      ...request,
      headers: {
        ...request.headers,
        range,
        ...isPacked && { "accept-encoding": "gzip" },
      },
      answerBytesMax: Math.max(length + 1, httpErrorCharsMax),
    });
    if (!answer.ok || answer.body.length === length) return answer;
    if (isPacked) {
      const { code, message } = answerError(
        answer,
        Code.FailedPrecondition,
        `other bytes than the range ${range}`,
      );
      throw new WrongRange(code, message);
    }
    // Google Cloud Storage unpacks an object with "Content-Encoding: gzip", and then ignores the range.
    this.#packedKey = key;
    return await this.range(key, byte, length, request);
  }

  /** Sends a request about the bucket. */
  ask(query: Query, request: HttpRequest): Promise<Answer> {
    return this.#send("", query, request);
  }

  /** Asks for one key, which shows whether the bucket exists and the credentials are right. */
  async probe(prefix: string): Promise<Answer> {
    const query = { "list-type": "2", "max-keys": "1", prefix };
    return refuseWebPage(await this.ask(query, {}), "endpoint");
  }

  /** Yields all objects with this prefix, page by page. */
  async *list(
    prefix: string,
    signal: AbortSignal,
  ): AsyncGenerator<readonly ListedObject[]> {
    const query = { "list-type": "2", "encoding-type": "url", prefix };
    let token = "";
    do {
      const from = token && { "continuation-token": token };
      const answer = await this.ask({ ...query, ...from }, { signal });
      const xml = textOf(answer);
      if (!xml.includes("</ListBucketResult>")) throw s3Error(answer);
      const isEncoded = element(xml, "EncodingType") === "url";
      yield xml.split("<Contents>").slice(1).map((entry) => {
        const key = element(entry, "Key");
        return {
          key: isEncoded ? decodeURIComponent(key.replaceAll("+", " ")) : key,
          etag: element(entry, "ETag"),
          size: Number(element(entry, "Size")),
          modifiedMs: Date.parse(element(entry, "LastModified")),
        };
      });
      token = element(xml, "NextContinuationToken");
      if (token === "" && element(xml, "IsTruncated") === "true") {
        throw answerError(
          answer,
          Code.FailedPrecondition,
          'a part of the listing, without a token for the rest; use a server that has ListObjectsV2, or a longer "prefix"',
        );
      }
    } while (token !== "");
  }

  /** Finds one object without the right to list. */
  async head(
    key: string,
    signal: AbortSignal,
  ): Promise<ListedObject | undefined> {
    const answer = await this.send(key, { method: "HEAD", signal });
    if (answer.status === 404) return undefined;
    if (!answer.ok) throw s3Error(answer);
    const header = (name: string) => answer.headers.get(name) ?? "";
    const size = parseInt(header("content-length"));
    if (Number.isNaN(size)) {
      throw answerError(
        answer,
        Code.FailedPrecondition,
        "no size of the object; grant s3:ListBucket",
      );
    }
    const modifiedMs = Date.parse(header("last-modified")) || 0;
    return { key, etag: header("etag"), size, modifiedMs };
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** A run takes the role of its container unasked. That role must not keep it from a public bucket. */
  async #send(
    path: string,
    query: Query,
    request: HttpRequest,
  ): Promise<S3Answer> {
    const { anonymous, container_credentials } = this.#options;
    const { method = "GET" } = request;
    const send = () => this.#sendAs(anonymous, path, query, request);
    if (!container_credentials || !this.#credentials.stage.run) {
      return send();
    }
    const sendPublic = async () => {
      const answer = await this.#sendAs(true, path, query, request);
      if (isAllowed(answer)) this.#publicMethods.add(method);
      else if (!isTemporary(answer.status)) {
        this.#publicMethods.delete(method);
        return undefined;
      }
      return answer;
    };
    if (this.#publicMethods.has(method)) return await sendPublic() ?? send();
    try {
      await this.#credentials.get();
    } catch (error) {
      const answer = await sendPublic().catch(() => undefined);
      if (answer) return answer;
      throw error;
    }
    const signed = await send();
    return signed.status === 403 ? await sendPublic() ?? signed : signed;
  }

  async #sendAs(
    anonymous: boolean,
    path: string,
    query: Query,
    request: HttpRequest,
  ): Promise<S3Answer> {
    const target = path + queryText(query), { method = "GET" } = request;
    const { access_key_id, region } = this.#options;
    let answer = await this.#sendOnce(anonymous, target, request);
    const found = otherRegion(answer, method);
    // A router has granted only the host of the region in the options.
    if (found && found !== region && this.#credentials.stage.run) {
      this.#options = { ...this.#options, region: found };
      answer = await this.#sendOnce(anonymous, target, request);
    }
    // The keys of a role can end early, or by another clock. The answer to HEAD names no error.
    const hasOldKeys = aboutOldKeys.has(errorName(answer)) ||
      method === "HEAD" && answer.status === 400;
    if (hasOldKeys && access_key_id === undefined && !anonymous) {
      this.#credentials.forget();
      answer = await this.#sendOnce(anonymous, target, request);
    }
    if (answer.status !== 403 || !/^(AccessDenied)?$/.test(errorName(answer))) {
      return answer;
    }
    const wayOut = anonymous
      ? 'the request had no login: set AWS_PROFILE or AWS_ACCESS_KEY_ID, or run "aws configure". The role of a machine needs "instance_role"'
      : this.#options.container_credentials
      ? `grant ${rightFor(method, path, query)} to the container's role`
      : `grant ${rightFor(method, path, query)}`;
    return { ...answer, wayOut };
  }

  async #sendOnce(
    anonymous: boolean,
    target: string,
    request: HttpRequest,
  ): Promise<Answer> {
    const options = this.#options;
    if (anonymous) {
      return this.#client.send(new URL(bucketUrl(options) + target), request);
    }
    // With this hash the server refuses a body that was damaged on its way.
    const hash = createHash("sha256").update(request.body ?? "").digest("hex");
    // Google changes this header before it checks the signature.
    const { "accept-encoding": coding, ...signed } = request.headers ?? {};
    const { url, headers } = await new AwsV4Signer({
      url: bucketUrl(options) + target,
      method: request.method ?? "GET",
      headers: { ...signed, "x-amz-content-sha256": hash },
      service: "s3",
      region: options.region,
      ...await this.#credentials.get(),
    }).sign();
    if (coding) headers.set("accept-encoding", coding);
    return this.#client.send(url, {
      ...request,
      headers: Object.fromEntries(headers),
    });
  }
}

/** True for a success, and for the errors that a writer expects and handles. */
function isAllowed(answer: Answer): boolean {
  return answer.ok || [404, 409, 412].includes(answer.status) ||
    isNotImplemented(answer) || isAboutChecksum(answer);
}

/** The name that S3 gives the error of a request, such as `NoSuchBucket`. */
export function errorName(answer: Answer): string {
  return answer.ok ? "" : element(textOf(answer), "Code");
}

/** True if the server lacks a request or a header. Google Cloud Storage says so with status 400. */
export function isNotImplemented(answer: Answer): boolean {
  return answer.status === 501 || errorName(answer) === "NotImplemented";
}

/** True if the server misses a checksum, or has found a wrong one. */
export function isAboutChecksum(answer: Answer): boolean {
  return answer.status === 400 && /md5|checksum|digest/i.test(textOf(answer));
}

export function md5Header(body: Uint8Array): Record<string, string> {
  return { "content-md5": createHash("md5").update(body).digest("base64") };
}

/** S3 does not read records, so none is ever at fault. The rest of its XML can repeat credentials. */
export function s3Error(answer: S3Answer): ConveyorError {
  const name = errorName(answer), xml = textOf(answer);
  const error = answerError(
    answer,
    answer.status === 409 || name === "RequestTimeout"
      ? Code.Unavailable
      : isNotImplemented(answer)
      ? Code.FailedPrecondition
      : blamelessCode(answer.status),
    name ? `${name}: ${element(xml, "Message")}` : xml,
  );
  const region = otherRegion(answer), { code, message } = error;
  if (answer.wayOut) return new Denied(code, `${message}; ${answer.wayOut}`);
  return region
    ? new ConveyorError(code, `${message}; set "region" to ${quote(region)}`)
    : error;
}

/** The region of the bucket, if the request has named another. */
function otherRegion(answer: Answer, method?: string): string | undefined {
  const isWrong = answer.status === 301 || aboutRegion.has(errorName(answer)) ||
    method === "HEAD" && answer.status === 400;
  if (!isWrong) return undefined;
  const region = answer.headers.get("x-amz-bucket-region") ??
    element(textOf(answer), "Region");
  return /^[\w-]+$/.test(region) ? region : undefined;
}

function rightFor(method: string, path: string, query: Query): string {
  if (method === "HEAD") {
    return "s3:GetObject, and s3:ListBucket if the object may be missing";
  }
  if (method === "GET") return path ? "s3:GetObject" : "s3:ListBucket";
  return method === "DELETE" || "delete" in query
    ? "s3:DeleteObject"
    : "s3:PutObject";
}

function queryText(query: Query): string {
  return Object.entries(query).map(([name, value], n) =>
    `${n === 0 ? "?" : "&"}${name}=${escaped(value)}`
  ).join("");
}
