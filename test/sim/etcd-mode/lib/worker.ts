import { serve } from "../../../kit/threads.ts";
import { carryOut } from "./tasks.ts";

serve(carryOut);
