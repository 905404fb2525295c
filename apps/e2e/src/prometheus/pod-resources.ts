/** An OTLP request in JSON. Its three pods differ only in resource attributes, as with `kubeletstats`. */
export function exportOfPods(metric: string, timeMs = Date.now(), hasInstanceIds = false): object {
  const attributesOf = (values: Record<string, string>): object[] =>
    Object.entries(values).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  const point = { timeUnixNano: `${timeMs}000000`, attributes: attributesOf({ 'cloud.region': 'own' }) };
  const resourceMetrics = [1, 2, 3].map((pod) => ({
    resource: {
      attributes: attributesOf({
        'service.name': 'kubelet',
        'cloud.region': 'eu',
        'k8s.namespace.name': 'shop',
        'k8s.pod.name': `web-${pod}`,
        'k8s.pod.uid': `uid-${pod}`,
        ...(hasInstanceIds && { 'service.instance.id': `pod-${pod}` }),
      }),
    },
    scopeMetrics: [{ metrics: [{ name: metric, gauge: { dataPoints: [{ ...point, asDouble: pod }] } }] }],
  }));
  return { resourceMetrics };
}

/** An OTLP request in which two replicas with equal resources write one counter. */
export function exportOfReplicas(name: string, timeMs = Date.now()): object {
  const dataPoints = [1, 2].map((replica) => ({
    startTimeUnixNano: `${replica}000000`,
    timeUnixNano: `${timeMs - replica}000000`,
    asInt: replica,
  }));
  const metrics = [{ name, sum: { aggregationTemporality: 2, dataPoints } }];
  return { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] };
}
