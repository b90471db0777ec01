/** The limits of `lib/connectors/shared/http/`. Each comment says what happens at the limit. */

/** Timeout of a request to a server, if the stage's timeout does not apply. */
export const httpRequestMs = 30_000;
/** Time for the connection or the request with which `apply` tries an `http` sink. Then `apply` warns. */
export const trialConnectionMs = 3_000;
/** Bytes of an HTTP answer that are read. The rest is dropped. */
export const httpAnswerBytesMax = 32 * 1024 * 1024;
/** Characters of an HTTP answer in an error. The rest is cut. */
export const httpErrorCharsMax = 1_000;
/** Bytes of one request to a source: the default, and the upper bound of the option. */
export const requestBytes = 4 * 1024 * 1024;
export const requestBytesMax = 32 * 1024 * 1024;
/** Bytes of all open requests to an `http` source, also after decompression. Further requests get status 429. */
export const openRequestBytesMax = 128 * 1024 * 1024;
/** Time for the body of a request to arrive. Then the request gets status 408. */
export const requestBodyMs = 30_000;
/** Time for the last answers of an `http` source that stops. Then its connections are cut. */
export const lastAnswersMs = 1_000;
