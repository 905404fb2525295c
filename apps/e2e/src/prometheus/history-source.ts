/** A real Prometheus with a synthetic history, as the source of an import. */
import { startPrometheus, type Server } from '../../../../tools/services/index.mjs';
import { required } from './reference-programs.ts';

/** Its head spans the whole history, so that series can be written one after another. */
export function startHistorySource(externalLabels: object = { site: 'a' }): Promise<Server> {
  return required(
    startPrometheus({
      configuration: JSON.stringify({ global: { external_labels: externalLabels } }),
      args: [
        '--storage.tsdb.min-block-duration=200d',
        '--storage.tsdb.retention.time=200d',
        '--enable-feature=native-histograms',
      ],
    }),
  );
}
