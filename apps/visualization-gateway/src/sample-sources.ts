/** Connects the viewers' subscriptions to samples to the brokers. */
import type { HostScope } from '@ringwatch/access';
import { subscribe, type SubscribeOptions } from '@ringwatch/broker-client';
import type { SampleFilter } from '@ringwatch/contracts';
import { SampleSlots, type SampleRequest, type SampleSource } from '@ringwatch/live';
import { brokerTrouble } from '@ringwatch/query-frontend';
import type { Metrics } from '@ringwatch/service';

/** Returns a function that creates the source of each host scope. All sources share one limit. */
export function openSampleSources(
  link: Omit<SubscribeOptions, 'signal'>,
  metrics: Metrics,
): (scope: HostScope) => SampleSource {
  const slots = new SampleSlots();
  metrics.gauge('ringwatch_live_sample_subscriptions', 'Open subscriptions to samples', [], () => slots.used);
  return (scope) => ({
    slots,
    describeFault: brokerTrouble,
    subscribe: (request) => {
      const { cursors, signal } = request;
      return subscribe({ ...link, cursors, signal, samples: encodeFilter(request, scope) });
    },
  });
}

function encodeFilter({ client, hosts, metrics }: SampleRequest, scope: HostScope): SampleFilter {
  return {
    client,
    scope: scope.patterns,
    hostIds: hosts.ids ?? [],
    hostGlobs: hosts.globs ?? [],
    labels: { ...hosts.labels },
    metricNames: metrics.names ?? [],
    metricGlobs: metrics.globs ?? [],
    seriesKeys: metrics.series ?? [],
  };
}
