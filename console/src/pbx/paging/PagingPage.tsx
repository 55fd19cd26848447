import type { ReactNode } from "react";
import { RoomPage } from "../conferences/RoomPage";
import { Bells } from "./Bells";
import { PagingForm } from "./PagingForm";
import { PAGING_GROUP } from "./pagingGroup";

export default function PagingPage(): ReactNode {
  return (
    <RoomPage type={PAGING_GROUP} blank={{}}>
      {(room) => (
        <>
          {room.name && <Bells room={room} />}
          <PagingForm room={room} />
        </>
      )}
    </RoomPage>
  );
}
