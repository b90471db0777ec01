/** All trials, by their cost. */
import { connectorTrials, largeConnectorTrials } from "./connectors.ts";
import { downloadTrials } from "./downloads.ts";
import { formatTrials, largeFormatTrials } from "./formats.ts";
import { otherTrials } from "./others.ts";
import { largePipelineTrials, pipelineTrials } from "./pipelines.ts";
import { largeRecordTrials, recordTrials } from "./records.ts";
import type { Trial } from "./trial.ts";

export const smallTrials: readonly Trial[] = [
  ...recordTrials,
  ...formatTrials,
  ...connectorTrials,
  ...downloadTrials,
  ...pipelineTrials,
  ...otherTrials,
];

export const largeTrials: readonly Trial[] = [
  ...largeRecordTrials,
  ...largeFormatTrials,
  ...largeConnectorTrials,
  ...largePipelineTrials,
];
