/** The launcher's start timeout. A broker that is still replaying its log renews it. */
export class StartDeadline {
  #timer: NodeJS.Timeout | undefined;
  /** Resolves when the deadline was not renewed for `timeoutMs`. */
  readonly expired: Promise<'late'>;

  constructor(timeoutMs: number) {
    this.expired = new Promise((resolve) => {
      this.#timer = setTimeout(() => resolve('late'), timeoutMs).unref();
    });
  }

  renew(): void {
    this.#timer?.refresh();
  }
}
