/** A moving average that is quick to see trouble and slow to believe it is over. */
export class MovingAverage {
  value = 0;
  /** @param weight how many samples a lower one stands for, at most 50 */
  add(sample: number, weight = 1): void {
    this.value += (sample - this.value) / (sample > this.value ? 5 : 50 / weight);
  }
}
