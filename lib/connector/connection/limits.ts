/** The limits of the connections that stages share. Each comment says what happens at the limit. */

/** Connections of a pool. Further calls wait for a free one. */
export const poolConnectionsMax = 10;
/** The same for a broker, whose connections cost little. */
export const brokerConnectionsMax = 24;
/** The share of these connections that is spare. Only a quick stage without another connection gets one. */
export const poolSpareShare = 0.25;
/** Time for a quick call. After a longer one, its stage gets no spare connection until a call is quick again. */
export const poolQuickMs = 1_000;
/** The share of its time that a call waits for a connection. Then it fails as in an outage. */
export const poolWaitShare = 0.5;
/** Pause after the server has refused a further connection. Meanwhile calls share the open ones. */
export const poolRedialMs = 1_000;
/** Pause between two looks at the progress of slow work. After the second time, progress no longer extends its timeout. */
export const pulseLookMs = 200;
export const pulseWaitMsMax = 3_600_000;
/** Time without a call. Then a connection closes. */
export const connectionIdleMs = 10_000;
/** Time for which a query's pass or an HTTP request counts against the bound of its server. Then the next one starts beside it. */
export const dialTurnMs = 2_000;
/** Bytes of one read from the socket of a source. More come with the next read. */
export const socketReadBytes = 128 * 1024;
