/** The limits of the connections that stages share. Each comment says what happens at the limit. */

/** Connections of a pool. Further calls wait for a free one. */
export const poolConnectionsMax = 10;
/** The same for a broker, whose connections cost little. */
export const brokerConnectionsMax = 24;
/** The share of these connections that is spare. Only a quick stage without another connection gets one. */
export const poolSpareShare = 0.25;
/** Pause between two looks at the progress of slow work. After the second time, progress no longer extends its timeout. */
export const pulseLookMs = 200;
export const pulseWaitMsMax = 3_600_000;
/** Time without a call. Then a connection closes. */
export const connectionIdleMs = 10_000;
/** Bytes of one read from the socket of a source. More come with the next read. */
export const socketReadBytes = 128 * 1024;
