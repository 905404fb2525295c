/** The sections of the Add page. A key is the value of the URL parameter `what`. */
export const ADD_SUBJECTS = {
  machine: { title: 'Machine', hint: 'Run the agent' },
  exporter: { title: 'Exporter', hint: 'Scrape a service' },
  check: { title: 'Check', hint: 'Test a URL or port' },
  prometheus: { title: 'Prometheus', hint: 'Use remote_write' },
  otlp: { title: 'OpenTelemetry', hint: 'Send OTLP' },
  receiver: { title: 'Receiver', hint: 'Get notified' },
} as const;

export type AddSubject = keyof typeof ADD_SUBJECTS;
