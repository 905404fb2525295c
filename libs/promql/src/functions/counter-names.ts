import type { Evaluation } from '../engine/evaluation.ts';
import { mayMixNames } from '../engine/select.ts';
import type { Expression } from '../syntax/ast.ts';
import { quote } from '../text.ts';

const COUNTER_NAME = /_(?:total|sum|count|bucket)$/;

/** Annotates a counter function whose argument has a metric that is not named like a counter. */
export class CounterNameCheck {
  /** True once further series cannot have another name. */
  isDone = false;
  #checked: string | undefined;

  constructor(
    private readonly evaluation: Evaluation,
    private readonly argument: Expression,
  ) {}

  check(name: string | undefined): void {
    if (name === undefined || name === this.#checked) return;
    if (this.#checked === undefined) this.isDone = !mayMixNames(this.argument);
    this.#checked = name;
    if (COUNTER_NAME.test(name)) return;
    const message = 'metric might not be a counter, name does not end in _total/_sum/_count/_bucket';
    this.evaluation.annotate('info', `${message}: ${quote(name)}`, this.argument.position);
  }
}
