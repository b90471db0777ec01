/** The limits of the dashboard. Each name contains the unit, and each comment says what happens at the limit. */

/** Time between surveys of the cluster while a browser watches. */
export const surveyMs = 2_000;
/** Time between the points of a plot, and between surveys while no browser watches. */
export const pointMs = 10_000;
/** Time between surveys of the largest clusters. */
export const surveyMsMax = 30_000;
/** Time for a router or sidecar to answer. Then the figures leave it out, and the page says so. */
export const surveyTimeoutMs = 1_500;
/** With an older list of problems, a frame waits for a new one. */
export const problemsAgeMsMax = 5_000;
/** With older figures, a frame waits for a new survey. A large cluster has none while no browser watches. */
export const surveyAgeMsMax = 2 * pointMs;
/** If successive surveys count so many records, a rate is that of the latest one. */
export const steadyRecords = 20;
/** Otherwise it is the average of so many surveys with records, if their counts and their times are this close. */
export const rhythmArrivalsMin = 3;
export const rhythmArrivalsMax = 8;
export const rhythmSizeFactor = 4;
export const rhythmGapMsMax = 70_000;
/** With an older record in flight, the banner is not green. */
export const longWaitMs = 20_000;
/** Age at which a point is removed from its plot. */
export const historyMs = 3_600_000;
/** Pipelines and stages with plots, each 40 kB at most. Further ones have their present figures only. */
export const historiesMax = 500;

/** Rows of a list. The page says how many more there are. */
export const rowsMax = 100;
/** Warnings about the cluster, reasons of a stage, and places of a reason. Further ones are left out. */
export const reasonsMax = 5;
/** Pipelines that the overview draws. Further ones are rows of a table. */
export const overviewGraphsMax = 4;
/** A pipeline with more edges is shown as a table only, as its layout would hold the event loop. */
export const drawnEdgesMax = 64;
/** A wider graph is drawn downwards, if that makes it narrower. Six stages in a row fit. */
export const graphPixelsMax = 1_750;
/** With more services, a router does not ask the leader for their heartbeats. */
export const heartbeatsAskedMax = 500;

/** Age of a waiting record from which the page names the stage that causes the wait. */
export const blameMs = 5_000;
/** Passing records that each router sends to a browser in a second. It skips the others. */
export const passingPerSecond = 5;

/** Dead letters on one page. */
export const lettersPerPage = 20;
/** Bytes of a payload, key or other field that are shown. The rest is cut, except in the details of a dead letter. */
export const shownBytesMax = 4_096;
/** Time for a router to find, list or discard dead letters. It then starts with no further ones. */
export const lettersTimeoutMs = 20_000;
/** Time for which the request for a replay waits for its end. The replay goes on after that. */
export const replayAnswerMs = 5_000;

/** Characters of a line in the file of a pipeline. The rest is cut, as a bundled function has very long lines. */
export const fileLineCharsMax = 500;

/** Open live streams. Further ones are refused. */
export const streamsMax = 100;
/** Logins. The oldest is ended first. */
export const loginsMax = 1_000;
/** Time after which a login ends. */
export const loginMs = 7 * 24 * 3_600_000;
/** Time in which a link of `conveyor dashboard` must be opened. */
export const linkMs = 5 * 60_000;
