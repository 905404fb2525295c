import { describe, expect, it, vi } from 'vitest';
import { FakeClock } from './fake.ts';
import { StallDetector } from './stall-detector.ts';

function startWait() {
  const clock = new FakeClock();
  const onStall = vi.fn<() => void>();
  const detector = new StallDetector(clock, 800, onStall);
  detector.expect();
  return { clock, detector, onStall };
}

describe('StallDetector', () => {
  it('reports one stall at the limit, although more requests were sent', async () => {
    const { clock, detector, onStall } = startWait();
    await clock.advance(799);
    detector.expect();
    expect(onStall).not.toHaveBeenCalled();
    await clock.advance(1);
    expect(onStall).toHaveBeenCalledOnce();
    await clock.advance(10_000);
    expect(onStall).toHaveBeenCalledOnce();
  });

  it('grants the whole limit again after progress', async () => {
    const { clock, detector, onStall } = startWait();
    await clock.advance(750);
    detector.progress();
    await clock.advance(800);
    expect(onStall).not.toHaveBeenCalled();
    await clock.advance(100);
    expect(onStall).toHaveBeenCalledOnce();
  });

  it.each(['idle', 'stop'] as const)('reports nothing after %s, until the next wait', async (end) => {
    const { clock, detector, onStall } = startWait();
    detector[end]();
    await clock.advance(10_000);
    expect(onStall).not.toHaveBeenCalled();
    detector.expect();
    await clock.advance(800);
    expect(onStall).toHaveBeenCalledOnce();
  });

  it('does not count a pause of the process against the peer', async () => {
    const clock = new FakeClock();
    const after = clock.after.bind(clock);
    vi.spyOn(clock, 'after').mockImplementationOnce((_, fire) => after(60_000, fire));
    const onStall = vi.fn<() => void>();
    new StallDetector(clock, 800, onStall).expect();
    await clock.advance(60_699);
    expect(onStall).not.toHaveBeenCalled();
  });
});
