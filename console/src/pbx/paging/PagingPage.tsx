import type { ReactNode } from "react";
import { RoomPage } from "../conferences/RoomPage";
import { PagingForm } from "./PagingForm";
import { PAGING_GROUP } from "./pagingGroup";

export default function PagingPage(): ReactNode {
  return (
    <RoomPage type={PAGING_GROUP} blank={{}}>
      {(room) => <PagingForm room={room} />}
    </RoomPage>
  );
}
