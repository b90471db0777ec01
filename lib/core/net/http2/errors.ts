/** Errors in the form of node:http2, because grpc-js checks their codes. */
import { errorCodes } from "./protocol/codes.ts";

const names = new Map(
  Object.entries(errorCodes).map(([name, code]) => [code as number, name]),
);

/** Creates an error with a code of Node.js. */
export function codedError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/** Creates the error of a stream that ended with an HTTP/2 error code. */
export function streamError(code: number, reason: string | undefined): Error {
  return codedError(
    "ERR_HTTP2_STREAM_ERROR",
    `Stream closed with error code ${names.get(code) ?? code}${
      reason === undefined ? "" : `: ${reason}`
    }`,
  );
}
