/** Third-party tests that are expected to fail, with the reason. */

/** The HTTP/2 that grpc-js uses. */
export type Http2Kind = "node" | "own";

const lateFrames =
  "nghttp2 ignores late frames for a stream that is closed, since both sides may close at the same time";

const ofNode: Readonly<Record<string, string>> = {
  "5.1 closed: Sends a DATA frame after sending RST_STREAM frame": lateFrames,
  "5.1 closed: Sends a HEADERS frame after sending RST_STREAM frame":
    lateFrames,
  "5.1 closed: Sends a DATA frame": lateFrames,
  "5.1 closed: Sends a HEADERS frame": lateFrames,
  '6.1 Sends a DATA frame on the stream that is not in "open" or "half-closed (local)" state':
    lateFrames,
  "5.1.1 Sends stream identifier that is numerically smaller than previous":
    lateFrames,
  "5.3.1 Sends PRIORITY frame that depend on itself":
    "nghttp2 ignores priorities, which RFC 9113 has removed",
  "6.3 Sends a PRIORITY frame with 0x0 stream identifier":
    "nghttp2 ignores priorities, which RFC 9113 has removed",
  "6.7 Sends a PING frame with ACK":
    "the runtime ends a connection that answers no ping of its own; the test passes only if its next frame arrives in the same read",
  "6.9.1 Sends multiple WINDOW_UPDATE frames increasing the flow control window to above 2^31-1 on a stream":
    "the connection ends in place of the stream",
};

const allowedFrame =
  "h2spec sends 16 to 20 KB whatever the settings say, and they allow 1 MiB";

const ofOwn: Readonly<Record<string, string>> = {
  "4.2 Sends a large size DATA frame that exceeds the SETTINGS_MAX_FRAME_SIZE":
    allowedFrame,
  "4.2 Sends a large size HEADERS frame that exceeds the SETTINGS_MAX_FRAME_SIZE":
    allowedFrame,
};

export const expectedFailures: Readonly<
  Record<Http2Kind, Readonly<Record<string, string>>>
> = { node: ofNode, own: ofOwn };
