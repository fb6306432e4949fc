import { Card, Empty } from "../components";

export function SeriesView() {
  return <Card><Empty title="Nothing to show" /></Card>;
}
