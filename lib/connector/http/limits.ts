/** The limits of `lib/connector/http/`. Each comment says what happens at the limit. */

/** Timeout of a request to a server, if the stage's timeout does not apply. */
export const httpRequestMs = 30_000;
/** Requests of a Worker that are open at one server, and younger than `dialTurnMs`. Further requests wait. */
export const httpRequestsAtOnceMax = 512;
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
/** Declared bytes of a body that is read in one piece. A larger body is counted as it arrives. */
export const smallBodyBytesMax = 32 * 1024;
/** Time for the body of a request to arrive. Then the request gets status 408. */
export const requestBodyMs = 30_000;
/** Time for the last answers of an `http` source that stops. Then its connections are cut. */
export const lastAnswersMs = 1_000;
/** Time for the runtime to send an answer that is ready, before the connections are cut. */
export const answerSendMs = 10;
/** The least time between two reports of a source about its requests. */
export const requestReportMs = 1_000;
/** Time without a new request, after which a port changes its certificate. It covers a handshake with a distant sender. */
export const renewalLullMs = 300;
/** The most such times for which a port holds its answers back. Then it changes the certificate without a lull. */
export const renewalLullsMax = 5;
/** Time for the runtime to free a port for its next server. Then the renewal fails, and is tried again. */
export const rebindMs = 2_000;
/** Bytes that a relay holds for each direction of a connection. Further bytes wait in the socket. */
export const relayBufferBytes = 16 * 1024;
/** Pause of a relay that cannot accept, as when the process has too many open files. Senders wait meanwhile. */
export const acceptPauseMs = 50;
