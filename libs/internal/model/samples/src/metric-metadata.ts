/** The description of a metric family, as its sender states it. It does not affect how samples are stored. */
export interface MetricMetadata {
  readonly name: string;
  /** A Prometheus metric type in lower case, such as `counter`, `histogram` or `unknown`. */
  readonly type: string;
  readonly help: string;
  readonly unit: string;
}
