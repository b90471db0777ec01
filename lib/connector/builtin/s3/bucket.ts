/** Sends signed requests to one bucket. */
import { createHash } from "node:crypto";
import { AwsV4Signer } from "aws4fetch";
import { Code, type ConveyorError } from "../../../base/errors.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  refuseWebPage,
  textOf,
} from "../../http/http_answer.ts";
import { HttpClient, type HttpRequest } from "../../http/http_client.ts";
import type { AwsCredentials } from "../../login/aws_credentials.ts";
import { escaped } from "../../login/aws_options.ts";
import { element } from "../../login/aws_xml.ts";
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

export class Bucket implements Disposable {
  readonly #options: BucketOptions;
  readonly #credentials: AwsCredentials;
  readonly #client: HttpClient;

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
    return this.#send(`/${path}${queryText(query)}`, {
      ...request,
      headers: { ...request.headers, ...own },
    });
  }

  /** Sends a request about the bucket. */
  ask(query: Query, request: HttpRequest): Promise<Answer> {
    return this.#send(queryText(query), request);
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

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The keys of a role can end early, or by another clock. Then the request is repeated with new keys. */
  async #send(target: string, request: HttpRequest): Promise<Answer> {
    const answer = await this.#sendOnce(target, request);
    const hasRole = this.#options.access_key_id === undefined;
    if (!hasRole || !aboutOldKeys.has(errorName(answer))) return answer;
    this.#credentials.forget();
    return await this.#sendOnce(target, request);
  }

  async #sendOnce(target: string, request: HttpRequest): Promise<Answer> {
    const options = this.#options;
    // With this hash the server refuses a body that was damaged on its way.
    const hash = createHash("sha256").update(request.body ?? "").digest("hex");
    const { url, headers } = await new AwsV4Signer({
      url: bucketUrl(options) + target,
      method: request.method ?? "GET",
      headers: { ...request.headers, "x-amz-content-sha256": hash },
      service: "s3",
      region: options.region,
      ...await this.#credentials.get(),
    }).sign();
    return this.#client.send(url, {
      ...request,
      headers: Object.fromEntries(headers),
    });
  }
}

/** The name that S3 gives the error of a request, such as `NoSuchBucket`. */
export function errorName(answer: Answer): string {
  return answer.ok ? "" : element(textOf(answer), "Code");
}

/** S3 does not read records, so none is ever at fault. The rest of its XML can repeat credentials. */
export function s3Error(answer: Answer): ConveyorError {
  const name = errorName(answer);
  const xml = textOf(answer);
  const isTemporary = answer.status === 409 || name === "RequestTimeout";
  return answerError(
    answer,
    isTemporary ? Code.Unavailable : blamelessCode(answer.status),
    name ? `${name}: ${element(xml, "Message")}` : xml,
  );
}

function queryText(query: Query): string {
  return Object.entries(query).map(([name, value], n) =>
    `${n === 0 ? "?" : "&"}${name}=${escaped(value)}`
  ).join("");
}
