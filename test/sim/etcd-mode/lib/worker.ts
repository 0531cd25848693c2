import { serve } from "../../lib/threads.ts";
import { carryOut } from "./tasks.ts";

serve(carryOut);
