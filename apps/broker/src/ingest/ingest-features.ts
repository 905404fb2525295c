import type { ControlGroup } from '@ringwatch/cluster-node';
import { hasFeature } from '@ringwatch/kernel';
import type { HistogramLimits } from '@ringwatch/samples';
import type { SettingsHolder } from '../settings.ts';

/** The kinds of data that the cluster stores. Read it for each request, because `finalise` changes it. */
export class IngestFeatures {
  constructor(
    private readonly control: ControlGroup,
    private readonly settings: SettingsHolder,
  ) {}

  /** Undefined while the cluster does not store native histograms. */
  get histogramLimits(): HistogramLimits | undefined {
    return this.settings.histogramLimitsAt(this.control.state.clusterVersion);
  }

  get hasDeltas(): boolean {
    return hasFeature(this.control.state.clusterVersion, 'deltas');
  }
}
