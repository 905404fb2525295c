import type { ChartTopic } from '../host/chart-topics.ts';
import { route } from '../route.ts';

interface TopicAttributes {
  readonly 'data-topic'?: ChartTopic;
  readonly 'data-linked'?: true;
  readonly tabIndex?: number;
}

/** Makes a card the target of the links to its topic. The linked card is highlighted and focusable. */
export function topicAttributes(topic: ChartTopic | undefined): TopicAttributes {
  const here = route.value;
  if (topic === undefined || here.page !== 'host') return {};
  if (here.chart !== topic) return { 'data-topic': topic };
  return { 'data-topic': topic, 'data-linked': true, tabIndex: -1 };
}
