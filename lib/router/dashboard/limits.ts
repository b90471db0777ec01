/** The limits of the dashboard. Each name contains the unit, and each comment says what happens at the limit. */

/** Time between surveys of the cluster while a browser watches. */
export const surveyMs = 2_000;
/** Time between the points of a plot, and between surveys while no browser watches. */
export const pointMs = 10_000;

/** Rows of a list. The page says how many more there are, or leads to them. */
export const rowsMax = 100;
/** Warnings about the cluster, reasons of a stage, and places of a reason. Further ones are left out. */
export const reasonsMax = 5;

/** Characters of a line in the file of a pipeline. The rest is cut, as a bundled function has very long lines. */
export const fileLineCharsMax = 500;
